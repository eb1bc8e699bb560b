// A set of SHA-256 keys on disk, for results that are slow to find again.
package import Digests
package import SystemPackage

/// Shared by all builds of a user; see `RecordFile`. Failing to read or write it is no error.
package final class StoredKeys: Sendable {
    /// Records on disk: 8 MB.
    private static let shape = RecordShape(
        magic: "weft set of keys, version 1\n", keyWords: 4, valueWords: 0, recordsMax: 200_000)

    private let records: DigestRecords

    package init(path: FilePath) { records = DigestRecords(Self.shape, path: path) }

    package func contains(_ key: BlobDigest) -> Bool { records.value(of: key) != nil }

    package func insert(_ keys: [BlobDigest]) { records.insert(keys, value: []) }
}
