// A record file whose keys are SHA-256 digests, read into memory at the first use.
import Digests
import Synchronization
import SystemPackage

/// Failing to read or write the file is no error.
final class DigestRecords: Sendable {
    private let file: RecordFile
    private let known = Mutex<RecordTable?>(nil)

    init(_ shape: RecordShape, path: FilePath) { file = RecordFile(shape, path: path) }

    func value(of key: BlobDigest) -> [UInt64]? {
        withTable { table in
            table.value(of: Self.words(key)).map { Array(table.words[$0..<$0 + file.shape.valueWords]) }
        }
    }

    func insert(_ keys: [BlobDigest], value: [UInt64]) {
        let keys = keys.map(Self.words)
        withTable { table in for key in keys { table.insert(key, value) } }
        try? file.append(keys.flatMap { RecordTable.record(file.shape, $0, value) })
    }

    private func withTable<Result: Sendable>(_ body: (inout RecordTable) -> Result) -> Result {
        known.withLock { known in
            var table = known.take() ?? (try? file.load()) ?? RecordTable(file.shape)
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
