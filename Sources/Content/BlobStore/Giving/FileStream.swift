// Many files in one stream: 32 bytes of SHA-256, 8 bytes of length (big-endian), the bytes; one after the other.
package import Digests

package enum FileStream {
    package static let headBytes = 40

    /// The head of one file.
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
