// Brings an image of an OCI layout into the store, as a base.
package import BlobStore
package import Digests
package import Images
import Registry
package import Stages
import Tasks

/// A node that gets this error asks the client for the base.
package struct MissingLayoutBlob: Error, CustomStringConvertible {
    let digest: BlobDigest

    package var description: String { "the blob \(digest) of an OCI layout is not in this host's store: build again" }
}

/// Layers are copied at once: a linked target may read them after the client has stopped serving this layout.
package struct LayoutImport: Sendable {
    /// Gives a blob's bytes in pieces. They are verified here.
    package typealias Reader = @Sendable (BlobDigest, _ take: ([UInt8]) throws -> Void) async throws -> Void

    private let store: Store
    private let read: Reader
    /// Each layer is read and checked even if the store has it: a caller with a scope may not get another's by its digest.
    package var readsAll = false

    private static let layersAtOnce = 4

    package init(into store: Store, read: @escaping Reader) {
        self.store = store
        self.read = read
    }

    /// - Parameter name: the build context's, for logs.
    @concurrent package func image(at root: BlobDigest, for platform: Platform, named name: String) async throws
        -> BaseImage
    {
        let reference =
            try (try? ImageReference("\(RepositoryName.layouts)/\(name)"))
            ?? ImageReference(RepositoryName.layouts + "/image")
        let resolver = ImageResolver(repository: reference.repository) {
            try await manifest($0.digest, type: $0.mediaType)
        } config: {
            try await document($0.digest, bytesMax: ImageConfig.bytesMax)
        }
        let image = try await resolver.image(for: platform, at: manifest(root, type: nil), digest: root)
        try store.pins.leaseBlobs(image.manifest.layers.map(\.digest))
        let layers = Array(zip(image.manifest.layers, image.config.diffIDs))
        _ = try await mapBounded(layers, atOnce: Self.layersAtOnce) { layer, diffID in
            try await copy(layer)
            guard readsAll, !store.layers.contains(diffID, as: layer.digest) else { return }
            try store.layers.verify(layer.digest, unpacksTo: diffID) { try Task.checkCancellation() }
        }
        return BaseImage(
            reference: reference, manifestDigest: image.manifestDigest, manifest: image.manifest, config: image.config)
    }

    private func manifest(_ digest: BlobDigest, type: MediaType?) async throws -> ImageResolver.Document {
        let bytes = try await document(digest, bytesMax: Manifest.bytesMax)
        return (bytes, try ManifestDocument(bytes, contentType: type))
    }

    private func document(_ digest: BlobDigest, bytesMax: Int) async throws -> [UInt8] {
        var bytes: [UInt8] = []
        try await read(digest) { piece in
            bytes += piece
            guard bytes.count <= bytesMax else {
                throw BuildingError("the document \(digest) has more than \(bytesMax) bytes")
            }
        }
        guard BlobDigest(of: bytes) == digest else { throw Self.damaged(digest) }
        return bytes
    }

    private func copy(_ layer: Descriptor) async throws {
        guard try readsAll || store.blobs.verifiedSize(layer.digest) != layer.size else { return }
        guard layer.size <= BlobDownloader.blobBytesMax else {
            throw BuildingError("the layer \(layer.digest) has more than \(BlobDownloader.blobBytesMax) bytes")
        }
        await store.evictor?.makeSpace(for: layer.size)
        do {
            let writer = try store.blobs.begin(expecting: layer.digest, size: layer.size)
            try await read(layer.digest) { try writer.append($0) }
            _ = try writer.finish()
        } catch StoreError.corrupt, StoreError.wrongSize { throw Self.damaged(layer.digest) }
    }

    private static func damaged(_ digest: BlobDigest) -> BuildingError {
        BuildingError("the blob \(digest) does not match its digest or size: write the layout again")
    }
}
