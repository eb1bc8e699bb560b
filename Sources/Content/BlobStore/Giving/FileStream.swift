// Defines the format in which many files are sent as one stream.
package import Digests

/// The files follow each other without a separator. Each has 32 bytes of SHA-256, 8 bytes of length (big-endian), and
/// then its contents.
package enum FileStream {
    package static let headBytes = 40

    /// A head gives the digest and the length of the file that follows it.
    package struct Head: Hashable, Sendable {
        package let digest: BlobDigest
        package let byteCount: Int64

        package init(digest: BlobDigest, byteCount: Int64) {
            self.digest = digest
            self.byteCount = byteCount
        }

        /// Nil for a length that no file has.
        package init?(_ bytes: ArraySlice<UInt8>) {
            let count = bytes.suffix(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
            guard let digest = BlobDigest(hex: Hexadecimal.text(Array(bytes.prefix(32)))),
                let byteCount = Int64(exactly: count)
            else { return nil }
            self.init(digest: digest, byteCount: byteCount)
        }

        package var bytes: [UInt8] {
            (Hexadecimal.bytes(digest.hex) ?? [])
                + (0..<8).map { UInt8(truncatingIfNeeded: byteCount >> Int64(56 - 8 * $0)) }
        }
    }
}
