// Defines a layer of an image on its way to a registry or a file.
import Digests
import Images
import Stages

/// The value says where a layer's bytes are, and holds none of them. A built layer has no blob until one is needed.
struct ImageLayer: Sendable {
    enum Source: Sendable {
        /// A blob of a registry's image.
        case image(Descriptor, BaseImage)
        /// A blob of this host's store.
        case stored(Descriptor)
        /// A step's result, on nodes or in this store. It gets a blob when one is needed.
        case built(tarByteCount: Int64)
    }

    let diffID: BlobDigest
    let source: Source

    var blob: Descriptor? {
        switch source {
        case .image(let blob, _), .stored(let blob): blob
        case .built: nil
        }
    }

    /// The size of its blob, or without one of its tar.
    var byteCount: Int64 {
        switch source {
        case .image(let blob, _), .stored(let blob): blob.size
        case .built(let count): count
        }
    }

    /// The repository that has its blob.
    var repository: RepositoryName? {
        if case .image(_, let image) = source { image.reference.repository } else { nil }
    }
}

extension ImageLayer {
    init(_ built: LayerID) { self.init(diffID: built.diffID, source: .built(tarByteCount: built.byteCount)) }
}

extension BaseImage {
    var layers: [ImageLayer] {
        zip(manifest.layers, config.diffIDs).map { ImageLayer(diffID: $1, source: .image($0, self)) }
    }
}

extension FinishedImage {
    /// Lowest first. The annotations of the base's layers are not passed on.
    var layers: [ImageLayer] {
        guard let base else { return builtLayers.map(ImageLayer.init) }
        let inherited = zip(base.manifest.layers, base.config.diffIDs).map { blob, diffID in
            let bare = Descriptor(mediaType: blob.mediaType, digest: blob.digest, size: blob.size)
            return ImageLayer(diffID: diffID, source: .image(bare, base))
        }
        return inherited + builtLayers.map(ImageLayer.init)
    }
}
