// Layer blobs of the store: their bytes, with a check on the way.
import BlobStore
import Digests
import Images

enum PackedBlob {
    /// Bytes that are read and hashed at a time.
    private static let chunkBytes = 256 << 10

    /// Gives all bytes to `sink`; throws at the end when they are not those that `layer` names.
    static func copy(_ layer: Descriptor, _ file: OwnedBlob, to sink: ([UInt8]) throws -> Void) throws {
        var hasher = Digests.Hasher(.sha256)
        var offset: Int64 = 0
        while offset < layer.size {
            try Task.checkCancellation()
            let chunk = try file.read(offset, min(chunkBytes, Int(layer.size - offset)))
            guard !chunk.isEmpty else { break }
            hasher.update(chunk)
            try sink(chunk)
            offset += Int64(chunk.count)
        }
        guard BlobDigest(finishing: hasher) == layer.digest, offset == layer.size else {
            throw PublishingError("the blob \(layer.digest) in the store is damaged: remove it and build again")
        }
    }
}
