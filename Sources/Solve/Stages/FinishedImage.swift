// An image that a build returns without publishing it: its config, and where its layers are.
package import Digests
package import Images

/// Immutable. It is a class only because a `BaseImage` can hold one.
package final class FinishedImage: Sendable {
    /// The platform that was asked for. The config may have its base's.
    package let platform: Platform
    package let config: ImageConfig
    /// Stands in for a manifest's digest in the key of an image that is built on this one.
    package let key: BlobDigest
    /// The registry image that has the lowest layers. It is never a linked image.
    package let base: BaseImage?
    /// How many entries of the history came with the registry image.
    package let baseHistoryCount: Int
    /// The layers above `base`, lowest first, those of linked images included.
    package let builtLayers: [LayerID]
    /// By diff ID, the names of the nodes that have a built layer. One without an entry is on the coordinator's host.
    package let holders: [BlobDigest: [String]]
    /// What the SBOM scanner wrote. It is no layer of the image.
    package let scan: LayerID?
    package let cacheMounts: LinkedCacheMounts?

    package init(
        platform: Platform, config: ImageConfig, key: BlobDigest, base: BaseImage?, baseHistoryCount: Int,
        builtLayers: [LayerID], holders: [BlobDigest: [String]], scan: LayerID? = nil,
        cacheMounts: LinkedCacheMounts? = nil
    ) {
        self.cacheMounts = cacheMounts
        self.scan = scan
        self.platform = platform
        self.config = config
        self.key = key
        self.base = base
        self.baseHistoryCount = baseHistoryCount
        self.builtLayers = builtLayers
        self.holders = holders
    }

    /// The files that a step on top of the image starts with.
    package var content: StageContent { StageContent(root: base.map { .base($0) } ?? .scratch, layers: builtLayers) }

    /// The base's blobs and the tars of the built layers.
    package var byteCount: Int64 {
        ((base?.manifest.layers.map(\.size) ?? []) + builtLayers.map(\.byteCount)).reduce(0, +)
    }
}

extension BaseImage {
    /// An image that no registry has. Lowering reads its config; the solver puts its layers into orders, so its reference
    /// and manifest never leave the process.
    package init(unpublished config: ImageConfig, key: BlobDigest) throws {
        self.init(
            reference: try ImageReference("\(RepositoryName.localStore)/unpublished"), manifestDigest: key,
            manifest: Manifest(config: Descriptor(mediaType: .dockerConfig, digest: key, size: 0), layers: []),
            config: config)
    }

    package init(linking image: FinishedImage) throws {
        try self.init(unpublished: image.config, key: image.key)
        linked = image
    }
}

extension Stage {
    /// The result of another build that this base stands for.
    package var linkedImage: FinishedImage? { if case .base(let base) = work { base.linked } else { nil } }
}
