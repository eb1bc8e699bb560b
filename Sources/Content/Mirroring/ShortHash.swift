// Computes 64-bit hashes for records that only ask whether a path or a content has changed.
import Digests
import Wire

/// A short hash is the first 64 bits of a SHA-256. It must not identify anything for which another party could choose a
/// collision.
package enum ShortHash {
    package static func of(_ bytes: [UInt8]) -> UInt64 { UInt64(leading: BlobDigest(of: bytes).rawBytes) }

    package static func of(words: [String]) -> UInt64 { of(Array(words.joined(separator: "\0").utf8)) }
}
