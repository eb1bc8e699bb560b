// Compresses a small layer in memory.
package import Digests
package import Images
import Layers

// Safety: buffers are passed on for the length of a call only.

/// This is a gzip blob in memory, with the digest of its uncompressed bytes.
package struct GzipDocument: Sendable {
    package let document: EncodedDocument
    package let diffID: BlobDigest

    package init(_ bytes: [UInt8]) throws {
        let collected = Collected()
        let chunks = unsafe ChunkStream(cores: 1) { unsafe collected.bytes += $0 }
        try unsafe bytes.withUnsafeBytes { try unsafe chunks.append($0) }
        diffID = try chunks.finish().content
        document = EncodedDocument(bytes: collected.bytes, mediaType: .dockerLayerGzip)
    }

    private final class Collected {
        var bytes: [UInt8] = []
    }
}
