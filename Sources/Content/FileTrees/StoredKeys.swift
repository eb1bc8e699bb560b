// A set of SHA-256 keys on disk, for results that are slow to find again.
package import Digests
import Synchronization
package import SystemPackage

/// Shared by all builds of a user; see `RecordFile`. Failing to read or write it is no error.
package final class StoredKeys: Sendable {
    /// Records on disk: 8 MB.
    private static let shape = RecordShape(
        magic: "weft set of keys, version 1\n", keyWords: 4, valueWords: 0, recordsMax: 200_000)

    private let file: RecordFile
    /// Read at the first use.
    private let known = Mutex<RecordTable?>(nil)

    package init(path: FilePath) { file = RecordFile(Self.shape, path: path) }

    package func contains(_ key: BlobDigest) -> Bool { withTable { $0.value(of: Self.words(key)) != nil } }

    package func insert(_ keys: [BlobDigest]) {
        let keys = keys.map(Self.words)
        withTable { table in for key in keys { table.insert(key, []) } }
        try? file.append(keys.flatMap { RecordTable.record(Self.shape, $0, []) })
    }

    private func withTable<Result: Sendable>(_ body: (inout RecordTable) -> Result) -> Result {
        known.withLock { known in
            var table = known.take() ?? (try? file.load()) ?? RecordTable(Self.shape)
            defer { known = table }
            return body(&table)
        }
    }

    private static func words(_ key: BlobDigest) -> RecordTable.Key {
        var words = RecordTable.Key()
        for (index, byte) in key.rawBytes.enumerated() { words[index >> 3] = words[index >> 3] << 8 | UInt64(byte) }
        return words
    }
}
