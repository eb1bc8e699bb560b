// Generates random IDs for builds and for writes to cache mounts.
package import Digests

extension BlobDigest {
    package static func random() -> BlobDigest { BlobDigest(of: (0..<32).map { _ in UInt8.random(in: .min ... .max) }) }
}
