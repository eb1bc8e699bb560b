// Brings the layers of a stage's content to this node's disk.
package import BlobStore
package import Digests
package import Images
package import Layers
package import Registry
package import Reports
package import Stages
import Synchronization
package import Tasks

/// These are the layers of a stage's content, once the store has them all.
package struct SuppliedLayers: Sendable {
    /// Lowest first, all of them in the store.
    package let diffIDs: [BlobDigest]
    /// The source from which this call fetched layers of the base, or nil if all were here.
    package let pulledFrom: BaseSource?
}

/// The fetcher gets each missing layer from the first place that has it: other nodes, remote caches, the build's
/// published stages, or repositories that this host pushed it to. It notes a published stage that lacks a part as
/// broken.
package struct LayerFetcher: Sendable {
    private let store: Store
    private let published: (any PublishedLayers)?
    private let elsewhere: (any LayersElsewhere)?
    package let caches: CacheRepos?
    /// Nil on a host without a mesh.
    package let uploads: (any LayerUploads)?
    /// The compression of layers that are published or exported, or nil if the user chose none.
    package var compression: CompressionSetting?
    package var remoteCaches: [any CachedLayers] = []
    private let copies: RegistryCopies
    private var unpacker: ImageUnpacker
    package var blobs: BlobDownloader {
        get { unpacker.blobs }
        set { unpacker.blobs = newValue }
    }
    /// Builds of one process share it, so that a layer is fetched and unpacked once.
    package var gate: SingleFlight<BlobDigest> {
        get { unpacker.gate }
        set { unpacker.gate = newValue }
    }
    package let broken = BrokenStages()

    /// - Parameter published: nil without a repo, as on a node and in a build by Docker's rules.
    /// - Parameter elsewhere: nil on a host without a mesh.
    /// - Parameter syncsInBackground: steps begin before their base is on the disk. The caller must close the store.
    package init(
        store: Store, registry: RegistryClient, published: (any PublishedLayers)? = nil,
        elsewhere: (any LayersElsewhere)? = nil, caches: CacheRepos? = nil, uploads: (any LayerUploads)? = nil,
        syncsInBackground: Bool = false
    ) {
        self.store = store
        copies = RegistryCopies(PushHistory(store))
        let blobs = BlobDownloader(store: store, registry: registry, caches: caches)
        unpacker = ImageUnpacker(store: store, blobs: blobs, elsewhere: elsewhere, syncsInBackground: syncsInBackground)
        self.published = published
        self.elsewhere = elsewhere
        self.caches = caches
        self.uploads = uploads
    }

    /// The layers of `content`, for a mount: what is not here, or is damaged, is fetched.
    package func layers(
        of content: StageContent, report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> SuppliedLayers {
        var diffIDs: [BlobDigest] = []
        var source: BaseSource?
        let check = LayerCheck(of: store.layers)
        try check.run(on: content.layers.map(\.diffID))
        // Layers of a remote cache are downloaded beside the base. A failure is met again below.
        async let _ = try? bring(content.layers.filter { isInRemoteCache($0.diffID) }, report: report)
        if let image = try await image(of: content) {
            try check.run(on: image.config.diffIDs)
            source = try await bring(nil, of: image, at: content.root, report)
            diffIDs = image.config.diffIDs
        }
        try await bring(content.layers, report: report)
        diffIDs += content.layers.map(\.diffID)
        return SuppliedLayers(diffIDs: diffIDs, pulledFrom: source)
    }

    /// Calls `read` with the layers of `image`, lowest first, and once more if it finds one of them damaged.
    package func withLayers<Value>(
        of image: BaseImage, report: @escaping @Sendable (BuildEvent) -> Void,
        _ read: ([BlobDigest]) async throws -> Value
    ) async throws -> Value {
        let content = StageContent(root: .base(image))
        do {
            return try await read(layers(of: content, report: report).diffIDs)
        } catch StoreError.absentLayer {
            return try await read(layers(of: content, report: report).diffIDs)
        }
    }

    /// Makes sure that these layers of an image are here; its others are not fetched.
    package func bring(
        _ diffIDs: Set<BlobDigest>, of image: BaseImage, report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> BaseSource? {
        try await bring(diffIDs, of: image, at: .base(image), report)
    }

    /// Adds layers of a base to the store, and proves like `BlobDownloader.prove` that its registry gives them to this
    /// host. Returns whether any was pulled.
    ///
    /// - Parameter ifNeeded: calls `pull` for a layer and returns true, unless that layer needs no proof any more.
    package func pull(
        _ wanted: Set<BlobDigest>, of image: BaseImage, report: @escaping @Sendable (BuildEvent) -> Void,
        ifNeeded:
            @escaping @Sendable (
                _ blob: BlobDigest, _ diffID: BlobDigest, _ pull: @escaping @Sendable () async throws -> Void
            ) async throws -> Bool
    ) async throws -> Bool {
        let layers = zip(image.manifest.layers, image.config.diffIDs).filter { wanted.contains($0.1) }
        try store.pins.leaseLayers(layers.map(\.1))
        return try await unpacker.discardingDownloadsOnFullDisk(of: layers.map(\.0)) {
            let pulled = try await mapBounded(layers, atOnce: ImageUnpacker.layersAtOnce) { layer, diffID in
                try await ifNeeded(layer.digest, diffID) {
                    try await blobs.download(layer, of: image.reference, report: report)
                    _ = try await unpacker.unpack(layer, diffID, of: image.reference, report: report)
                }
            }
            try store.layers.sync(layers.map(\.1))
            return pulled.contains(true)
        }
    }

    /// Nil when nothing was fetched. `wanted`: nil for all layers.
    private func bring(
        _ wanted: Set<BlobDigest>?, of image: BaseImage, at root: ContentRoot,
        _ report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> BaseSource? {
        do {
            let fetched = try await unpacker.unpack(image, only: wanted, report: report)
            guard !fetched.isEmpty else { return nil }
            guard let stage = stage(at: root) else { return .registry }
            caches?.note(stage)
            return caches?.haveServed(fetched) == true ? .cacheRepo : .repo
        } catch {
            note(error, in: StageContent(root: root))
            throw error
        }
    }

    /// Makes sure that layers of this build are here, whoever made them.
    package func bring(
        _ layers: [LayerID], report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws {
        guard !layers.isEmpty else { return }
        try store.pins.leaseLayers(layers.map(\.diffID))
        try LayerCheck(of: store.layers).runOnPacked(layers.map(\.diffID))
        let missing = layers.filter { !store.layers.contains($0.diffID) }
        guard !missing.isEmpty else { return }
        // The lowest, not the first to fail: rebuilding it rebuilds all above it.
        let lowestLost = Atomic(missing.count)
        _ = try await mapBounded(Array(missing.enumerated()), atOnce: ImageUnpacker.layersAtOnce) { index, layer in
            guard index < lowestLost.load(ordering: .relaxed) else { return }
            let isHere = try await gate.run(layer.diffID) {
                if store.layers.contains(layer.diffID) { return true }
                if try await elsewhere?.bring(layer, report: report) == true { return true }
                for cache in remoteCaches where try await cache.bring(layer, report: report) { return true }
                return false
            }
            if isHere { return }
            if try await bringPublished(layer.diffID, report) { return }
            if try await copies.download(layer.diffID, with: unpacker, report: report) { return }
            lowestLost.min(index, ordering: .relaxed)
        }
        if let lost = missing.dropFirst(lowestLost.load(ordering: .relaxed)).first {
            let isRemote = isInRemoteCache(lost.diffID)
            throw elsewhere == nil && !isRemote
                ? LostLayer(inStore: lost.diffID) : LostLayer(lost.diffID, inRemoteCache: isRemote)
        }
    }

    package func isInRemoteCache(_ diffID: BlobDigest) -> Bool { remoteCaches.contains { $0.knows(diffID) } }

    /// The repo has the layers from now on, in `stage`: they are fetched from there when no node has them.
    package func note(_ layers: [LayerID], publishedIn stage: StageID) {
        copies.note(layers, publishedIn: stage)
    }

    /// Whether `bring` is likely to succeed without any node.
    package func hasCopy(of layer: BlobDigest) -> Bool {
        store.layers.contains(layer) || copies.isPushed(layer)
    }

    /// False when the layer is in no stage of this build.
    private func bringPublished(
        _ layer: BlobDigest, _ report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> Bool {
        guard let stage = copies.stage(with: layer) else { return false }
        let image = try await publishedImage(stage)
        // Another builder's stage that was adopted may have other layers.
        guard let place = image.config.diffIDs.firstIndex(of: layer) else { return false }
        do {
            _ = try await unpacker.unpack(image.manifest.layers[place], layer, of: image.reference, report: report)
            return true
        } catch {
            note(error, in: StageContent(root: .published(stage)))
            throw error
        }
    }

    private func publishedImage(_ stage: StageID) async throws -> BaseImage {
        guard let published else { throw BuildingError("stage \(stage) was sent to a node without its base image") }
        do { return try await published.image(of: stage) } catch let missing as MissingStage {
            // Another build may restore the layer before the repo is checked, and this one must start over all the same.
            broken.note(stage, reason: missing.description)
            throw missing
        }
    }

    /// Brings a blob to the store without its registry. Nodes with the layer `diffID` are asked first; false when
    /// none of those that answer has the blob.
    package func recover(
        _ blob: Descriptor, near diffID: BlobDigest, report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> Bool {
        try store.pins.leaseBlobs([blob.digest])
        if try store.blobs.verifiedSize(blob.digest) != nil { return true }
        return try await elsewhere?.bring(blob: blob, of: diffID, report: report) ?? false
    }

    /// The image at the root of `content`; nil for scratch.
    package func image(of content: StageContent) async throws -> BaseImage? {
        switch content.root {
        case .scratch: nil
        case .base(let base): base
        case .published(let id): try await publishedImage(id)
        }
    }

    package func config(of stage: StageID) async throws -> ImageConfig { try await image(of: stage).config }

    /// Returns the image of a stage of the build's own repo. One whose documents are lost is noted as broken.
    package func image(of stage: StageID) async throws -> BaseImage {
        do {
            return try await publishedImage(stage)
        } catch {
            note(error, in: StageContent(root: .published(stage)))
            throw error
        }
    }

    /// A published stage that lacks a part, or has a wrong one, is of no use to anybody.
    package func note(_ error: any Error, in content: StageContent) {
        guard let stage = stage(at: content.root) else { return }
        switch error {
        case let error as RegistryError where error.isNotFound || error.isBroken:
            broken.note(stage, reason: "\(error)")
        case LayerError.damaged, LayerError.wrongDiffID: broken.note(stage, reason: "\(error)")
        default: break
        }
    }

    /// Whether the image at `root` lies in this host's own store only.
    package func isLocal(_ root: ContentRoot) -> Bool {
        guard published?.isLocal == true else { return false }
        return stage(at: root) != nil
    }

    /// A dependency comes as a base, but is a stage of the repo all the same.
    package func stage(at root: ContentRoot) -> StageID? {
        switch root {
        case .scratch: nil
        case .base(let image): published?.stage(image.reference)
        case .published(let stage): stage
        }
    }
}
