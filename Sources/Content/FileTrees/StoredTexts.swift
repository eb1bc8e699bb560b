// Short texts by SHA-256 key in one file, for results that are slow to find again.
package import Digests
package import SystemPackage

/// Shared by all builds of a user; see `RecordFile`. Failing to read or write it is no error.
package final class StoredTexts: Sendable {
    /// A longer text is not stored.
    package static let bytesMax = 192

    /// Records on disk: 12 MB.
    private static let shape = RecordShape(
        magic: "weft texts by key, version 1\n", keyWords: 4, valueWords: bytesMax / 8, recordsMax: 50_000)

    private let records: DigestRecords

    package init(path: FilePath) { records = DigestRecords(Self.shape, path: path) }

    package func text(for key: BlobDigest) -> String? {
        guard let value = records.value(of: key), value[0] != 0 else { return nil }
        let bytes = (0..<Self.bytesMax).map { UInt8(truncatingIfNeeded: value[$0 / 8] >> UInt64($0 % 8 * 8)) }
        return String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
    }

    /// A text that can't be stored still replaces the earlier one, which then counts as absent.
    package func set(_ text: String, for key: BlobDigest) {
        var value = [UInt64](repeating: 0, count: Self.shape.valueWords)
        if text.utf8.count <= Self.bytesMax, !text.utf8.contains(0) {
            for (index, byte) in text.utf8.enumerated() { value[index / 8] |= UInt64(byte) << UInt64(index % 8 * 8) }
        }
        records.insert([key], value: value)
    }
}
