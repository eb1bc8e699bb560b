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

/// Where the layers of a published stage come from.
package protocol PublishedLayers: Sendable {
    /// The image of a stage in the repo.
    func image(of stage: StageID) async throws -> BaseImage
    /// The stage that `reference` names; nil when it is no stage of the repo.
    func stage(_ reference: ImageReference) -> StageID?
    /// No registry has them.
    var isLocal: Bool { get }
}

/// Layers that other nodes have.
package protocol LayersElsewhere: Sendable {
    /// Brings the layer to this node's store; false when nobody has it who answers.
    func bring(_ layer: LayerName, report: @escaping @Sendable (BuildEvent) -> Void) async throws -> Bool
    /// Brings one blob of a base image; false when nobody has it.
    func bring(
        blob: Descriptor, of diffID: BlobDigest, report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> Bool
}

/// A layer that was made in this build, or remembered, and is nowhere to be had.
package struct LostLayer: MissedLayer, CustomStringConvertible {
    package let layer: BlobDigest

    package init(_ layer: BlobDigest) { self.layer = layer }

    package var description: String { "no reachable node has the layer \(layer)" }
}

package struct SuppliedLayers: Sendable {
    /// Lowest first, all of them in the store.
    package let diffIDs: [BlobDigest]
    /// From where some were fetched for this call; nil when all were here.
    package let pulledFrom: BaseSource?
}

package struct LayerSupply: Sendable {
    let store: Store
    private let registry: RegistryClient
    let published: any PublishedLayers
    let elsewhere: (any LayersElsewhere)?
    package let caches: CacheRepos?
    /// Nil on a host without a mesh.
    package let uploads: (any LayerUploads)?
    /// Of layers that are published or exported; nil when the user chose none.
    package var compression: CompressionSetting?
    let publishedPlaces = PublishedPlaces()
    private let syncsInBackground: Bool
    /// Builds of one process share it, so that a layer is fetched and unpacked once.
    package var gate = KeyedFlights<BlobDigest>()
    package let broken = BrokenStages()

    /// Bytes of one blob that are fetched; a greater one is refused before it fills the disk.
    private static let blobBytesMax: Int64 = 64 << 30

    /// - Parameter elsewhere: nil on a host without a mesh.
    /// - Parameter syncsInBackground: steps begin before their base is on the disk. The caller must close the store.
    package init(
        store: Store, registry: RegistryClient, published: any PublishedLayers,
        elsewhere: (any LayersElsewhere)? = nil, caches: CacheRepos? = nil, uploads: (any LayerUploads)? = nil,
        syncsInBackground: Bool = false
    ) {
        self.syncsInBackground = syncsInBackground
        self.store = store
        self.registry = registry
        self.published = published
        self.elsewhere = elsewhere
        self.caches = caches
        self.uploads = uploads
    }

    /// The layers of `content`; what is not here is fetched.
    package func layers(
        of content: StageContent, report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> SuppliedLayers {
        var diffIDs: [BlobDigest] = []
        var source: BaseSource?
        if let image = try await image(of: content) {
            source = try await bring(nil, of: image, at: content.root, report)
            diffIDs = image.config.diffIDs
            if image.reference.repository.registry != RepositoryName.localStore {
                for (blob, diffID) in zip(image.manifest.layers, diffIDs) where store.layers.needsBlobForRepair(diffID)
                {
                    // A build that has all its layers does not depend on the registry.
                    _ = try? await fetch(blob, of: image, report: report)
                }
            }
        }
        try await bring(content.layers, report: report)
        diffIDs += content.layers.map(\.diffID)
        return SuppliedLayers(diffIDs: diffIDs, pulledFrom: source)
    }

    /// Makes sure that these layers of an image are here; its others are not fetched.
    package func bring(
        _ diffIDs: Set<BlobDigest>, of image: BaseImage, report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> BaseSource? {
        try await bring(diffIDs, of: image, at: .base(image), report)
    }

    /// Nil when nothing was fetched. `wanted`: nil for all layers.
    private func bring(
        _ wanted: Set<BlobDigest>?, of image: BaseImage, at root: ContentRoot,
        _ report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> BaseSource? {
        do {
            let fetched = try await unpack(image, only: wanted, report: report)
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
        _ layers: [LayerName], report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws {
        try store.pins.leaseLayers(layers.map(\.diffID))
        let missing = layers.filter { !store.layers.contains($0.diffID) }
        guard !missing.isEmpty else { return }
        guard let elsewhere else {
            throw BuildingError(
                "the layer \(missing[0].diffID) was built here but is missing from \(store.root): build again")
        }
        // The lowest, not the first to fail: rebuilding it rebuilds all above it.
        let lowestLost = Atomic(missing.count)
        _ = try await mapBounded(Array(missing.enumerated()), atOnce: Self.layersAtOnce) { index, layer in
            guard index < lowestLost.load(ordering: .relaxed) else { return }
            let isHere = try await gate.run(layer.diffID) {
                if store.layers.contains(layer.diffID) { return true }
                return try await elsewhere.bring(layer, report: report)
            }
            if isHere { return }
            if try await !bringPublished(layer.diffID, report: report) { lowestLost.min(index, ordering: .relaxed) }
        }
        if let lost = missing.dropFirst(lowestLost.load(ordering: .relaxed)).first { throw LostLayer(lost.diffID) }
    }

    /// Makes sure that a blob is here that its registry has lost. Nodes with the layer `diffID` are asked first; false when
    /// none of those that answer has the blob.
    package func recover(
        _ blob: Descriptor, near diffID: BlobDigest, report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> Bool {
        if store.blobs.contains(blob.digest) { return true }
        return try await elsewhere?.bring(blob: blob, of: diffID, report: report) ?? false
    }

    /// The image at the root of `content`; nil for scratch.
    package func image(of content: StageContent) async throws -> BaseImage? {
        switch content.root {
        case .scratch: nil
        case .base(let base): base
        case .published(let id): try await published.image(of: id)
        }
    }

    package func config(of stage: StageID) async throws -> ImageConfig { try await image(of: stage).config }

    /// Of a stage of the build's own repo. One whose documents are lost is noted as broken.
    package func image(of stage: StageID) async throws -> BaseImage {
        do {
            return try await published.image(of: stage)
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
        guard published.isLocal else { return false }
        return stage(at: root) != nil
    }

    /// A dependency comes as a base, but is a stage of the repo all the same.
    package func stage(at root: ContentRoot) -> StageID? {
        switch root {
        case .scratch: nil
        case .base(let image): published.stage(image.reference)
        case .published(let stage): stage
        }
    }

    /// Layers of one image that are fetched and unpacked at once: each holds a connection and a few descriptors.
    private static let layersAtOnce = 4

    /// Returns the blobs that were fetched for it.
    private func unpack(
        _ image: BaseImage, only wanted: Set<BlobDigest>?, report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> [BlobDigest] {
        let diffIDs = wanted.map { Array($0) } ?? image.config.diffIDs
        try store.pins.leaseLayers(diffIDs)
        let missing = zip(image.manifest.layers, image.config.diffIDs).filter {
            wanted?.contains($0.1) != false && !store.layers.contains($0.1, as: $0.0.digest)
        }
        guard !missing.isEmpty else { return [] }
        do {
            let fetched = try await mapBounded(missing, atOnce: Self.layersAtOnce) { layer, diffID in
                try await unpack(layer, diffID, of: image, report: report) ? [layer.digest] : []
            }
            // All of them: an earlier try may have brought some and ended.
            if syncsInBackground { store.layers.syncInBackground(diffIDs) } else { try store.layers.sync(diffIDs) }
            return Array(fetched.joined())
        } catch  where Self.isDiskFull(error) {
            // The layer that met the disk's end need not be the one that filled it: the others were only stopped.
            for (layer, _) in missing { try? store.blobs.partial(layer.digest)?.discard() }
            throw error
        }
    }

    func unpack(
        _ layer: Descriptor, _ diffID: BlobDigest, of image: BaseImage, report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> Bool {
        try await gate.run(diffID) {
            guard !store.layers.contains(diffID, as: layer.digest) else { return false }
            if image.reference.repository.registry == RepositoryName.localStore {
                let name = LayerName(diffID: diffID, byteCount: layer.size)
                guard try await elsewhere?.bring(name, report: report) == true else { throw LostLayer(diffID) }
                return true
            }
            try store.pins.leaseBlobs([layer.digest])
            await store.evictor?.makeSpace(forUnpacking: layer.size)
            if store.blobs.size(layer.digest) != layer.size, let elsewhere {
                _ = try await elsewhere.bring(blob: layer, of: diffID, report: report)
            }
            return try await fetch(layer, of: image, report: report) {
                try store.layers.add(layer.digest, expecting: diffID) { try Task.checkCancellation() }
            }
        }
    }

    /// Fetches a blob of an image and sees that it unpacks to the layer that the image says it is; false when the store
    /// has it.
    package func fetch(
        _ layer: Descriptor, unpackingTo diffID: BlobDigest, of image: BaseImage,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> Bool {
        try await fetch(layer, of: image, report: report) {
            try store.layers.verify(layer.digest, unpacksTo: diffID) { try Task.checkCancellation() }
        }
    }

    /// A blob that rotted on this disk is removed where `use` notices it, and comes once more.
    private func fetch(
        _ layer: Descriptor, of image: BaseImage, report: @escaping @Sendable (BuildEvent) -> Void,
        _ use: () throws -> Void
    ) async throws -> Bool {
        let isFetched = try await fetch(layer, of: image, report: report)
        do {
            try use()
            return isFetched
        } catch let error as StoreError where !isFetched && error.isMissingBlob {
            try await fetch(layer, of: image, report: report)
            try use()
            return true
        }
    }

    /// Fetches a blob of an image; false when the store has it.
    @discardableResult
    package func fetch(
        _ layer: Descriptor, of image: BaseImage, report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> Bool {
        if try isHere(layer) { return false }
        guard layer.size <= Self.blobBytesMax else {
            throw BuildingError(
                "the layer \(layer.digest) of \(image.reference) has \(layer.size) bytes; the limit is "
                    + "\(Self.blobBytesMax)")
        }
        guard let download = try await waitForPartial(layer) else { return false }
        let isContinued = download.offset > 0
        do {
            try await receive(layer, of: image, into: download, report)
        } catch StoreError.corrupt where isContinued {
            // What came earlier may be what is wrong, from a registry that was repaired since.
            guard let download = try await waitForPartial(layer) else { return false }
            try await receive(layer, of: image, into: download, report)
        }
        return true
    }

    /// A blob of another size than the image says is looked at before it is believed; a damaged one goes.
    private func isHere(_ layer: Descriptor) throws -> Bool {
        guard let size = store.blobs.size(layer.digest) else { return false }
        guard size != layer.size else { return true }
        do {
            try store.blobs.verify(layer.digest)
        } catch StoreError.corrupt { return false }
        throw StoreError.wrongSize(of: "blob \(layer.digest)", expected: layer.size, actual: size)
    }

    private func receive(
        _ layer: Descriptor, of image: BaseImage, into download: PartialBlob,
        _ report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws {
        let transfer = Transfer(.pull, subject: image.reference.description, blob: layer.digest)
        let box = PartialBox(download)
        let restart = { try box.partial.restart() }
        let sink = { (chunk: [UInt8]) in
            try box.partial.append(chunk)
            report(.transferred(transfer, byteCount: box.partial.offset, total: layer.size))
        }
        do {
            let isCached =
                try await caches?.fetch(layer, from: { box.partial.offset }, restart: restart, into: sink) ?? false
            if !isCached {
                try await registry.fetchBlob(
                    layer.digest, size: layer.size, of: image.reference.repository, from: box.partial.offset,
                    restart: restart, into: sink)
            }
        } catch {
            // Wrong bytes would spoil the next try, and on a full disk the space is what is needed.
            if Self.isWorthless(error) { try? download.discard() }
            throw error
        }
        try download.finish()
    }

    private static func isWorthless(_ error: any Error) -> Bool {
        (error as? RegistryError)?.isBroken == true || isDiskFull(error)
    }

    private static func isDiskFull(_ error: any Error) -> Bool {
        (error as? StoreError)?.isDiskFull == true || (error as? LayerError)?.isDiskFull == true
    }

    /// Another process may fetch the same blob: whoever comes second waits and finds it there.
    private func waitForPartial(_ layer: Descriptor) async throws -> PartialBlob? {
        while true {
            if try isHere(layer) { return nil }
            if let partial = try store.blobs.partial(layer.digest, size: layer.size) { return partial }
            try await Task.sleep(for: .milliseconds(200))
        }
    }
}

/// Hands a download to the closure that feeds it.
// Safety: the registry calls its sink one chunk after the other, and nobody else touches the value until it returns.
private final class PartialBox: @unchecked Sendable {
    let partial: PartialBlob

    init(_ partial: PartialBlob) { self.partial = partial }
}
