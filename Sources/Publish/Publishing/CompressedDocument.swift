// Compresses a small layer in memory.
package import Digests
import Fetching
package import Images
import Layers

// Safety: buffers are passed on for the length of a call only.

/// This is a blob in memory, with the digest of its uncompressed bytes.
package struct CompressedDocument: Sendable {
    package let document: EncodedDocument
    package let diffID: BlobDigest

    /// Uses gzip.
    package init(_ bytes: [UInt8]) throws { try self.init(bytes, as: .standard) }

    init(_ bytes: [UInt8], as setting: CompressionSetting) throws {
        let collected = Collected()
        let chunks = unsafe ChunkStream(setting, cores: 1) { unsafe collected.bytes += $0 }
        try unsafe bytes.withUnsafeBytes { try unsafe chunks.append($0) }
        diffID = try chunks.finish().content
        document = EncodedDocument(bytes: collected.bytes, mediaType: setting.format.mediaType)
    }

    private final class Collected {
        var bytes: [UInt8] = []
    }
}
