// Copies a layer's blob out of the store.
import BlobStore
import Digests
import Images

/// The copy is hashed on the way. A mismatch is found only at the end, so the caller must then discard what it has got.
enum PackedBlob {
    /// Bytes that are read and hashed at a time.
    private static let chunkBytes = 256 << 10

    /// Gives all bytes to `sink`; throws at the end when they are not those that `layer` names.
    static func copy(_ layer: Descriptor, from blobs: BlobDirectory, to sink: ([UInt8]) throws -> Void) throws {
        let file = try OwnedBlob(blobs.open(layer.digest))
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
            // This removes the blob, so that the next build does not fail on it.
            try blobs.verify(layer.digest)
            throw PublishingError("the blob \(layer.digest) changed in the store while it was read: build again")
        }
    }
}
