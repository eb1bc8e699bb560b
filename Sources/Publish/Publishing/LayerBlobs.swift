// Gets the blob of a layer into this host's store when something reads it.
import BlobStore
import Digests
import Fetching
import Images
import Layers
import Reports
import Stages
import SystemPackage
import Tasks

/// A blob is fetched, compressed or rewritten on demand. The tasks of one process do not compress the same layer at the
/// same time.
struct LayerBlobs: Sendable {
    let store: Store
    var fetcher: LayerFetcher
    let report: @Sendable (BuildEvent) -> Void

    /// By the store's root and the diff ID. The store itself lets every caller compress a layer that has no blob yet.
    private static let packing = SingleFlight<[String]>()

    var compression: CompressionSetting { fetcher.compression ?? .standard }

    /// The same with another compression; nil changes nothing.
    func compressing(as setting: CompressionSetting?) -> LayerBlobs {
        var blobs = self
        blobs.fetcher.compression = setting ?? fetcher.compression
        return blobs
    }

    /// Afterwards the store has the blob, verified. `isPulled`: it was downloaded from its registry for this call.
    @discardableResult
    func fetch(_ layer: ImageLayer) async throws -> (blob: Descriptor, isPulled: Bool) {
        switch layer.source {
        case .stored(let blob):
            // Only a new delivery can make it again.
            guard try store.blobs.verifiedSize(blob.digest) != nil else { throw LostLayer(inStore: layer.diffID) }
            return (blob, false)
        case .built(let byteCount):
            try await fetcher.bring([LayerID(diffID: layer.diffID, byteCount: byteCount)], report: report)
            if let evictor = store.evictor, store.layers.record(of: layer.diffID)?.blobs.isEmpty == true {
                await evictor.makeSpace(for: byteCount)
            }
            return (try await compress(layer.diffID, as: compression), false)
        case .image(let blob, let image):
            do { return (blob, try await download(blob, layer.diffID, of: image)) } catch {
                fetcher.note(error, in: StageContent(root: .base(image)))
                throw error
            }
        }
    }

    /// Does what `fetch` does, for a reader that can't start over when it meets a disk error.
    @discardableResult
    func fetchVerified(_ layer: ImageLayer) async throws -> Descriptor {
        try await verified { try await fetch(layer).blob }
    }

    /// Hashes the blob in this process, and calls `obtain` again if it was damaged.
    private func verified(_ obtain: () async throws -> Descriptor) async throws -> Descriptor {
        try await BlobDirectory.retryingAfterDamage {
            let blob = try await obtain()
            try store.blobs.verifyInProcess(blob.digest)
            return blob
        }
    }

    /// The blob that `fetch` gives. Only a built layer is fetched for that.
    func localDescriptor(of layer: ImageLayer) async throws -> Descriptor {
        if let blob = layer.blob { return blob }
        return try await fetch(layer).blob
    }

    /// A remote cache's blob of a built layer. Where the store has the layer, the blob must be known to hold it.
    func cached(_ layer: ImageLayer) -> (descriptor: Descriptor, repository: RepositoryName?)? {
        guard layer.blob == nil, compression == .standard else { return nil }
        return fetcher.remoteCaches.compactMap { $0.blob(of: layer.diffID) }.first {
            !store.layers.contains(layer.diffID) || store.layers.contains(layer.diffID, as: $0.descriptor.digest)
        }
    }

    /// The blob that a push would name. A node that has the layer is asked for it.
    func descriptor(of layer: ImageLayer) async throws -> Descriptor {
        if let blob = layer.blob { return blob }
        if let cached = cached(layer) { return cached.descriptor }
        if let blob = try await fetcher.uploads?.blob(of: layer.diffID, compression: compression) { return blob }
        return try await fetch(layer).blob
    }

    /// The layers of a repo's stage. A local one names them by their tars, and here each gets a blob: unless werf.yaml
    /// or a flag chose a compression, that of a base is the one it came in.
    func layers(ofStage image: BaseImage) async throws -> [ImageLayer] {
        guard image.reference.repository.registry == RepositoryName.localStore else { return image.layers }
        let tars = Array(zip(image.manifest.layers, image.config.diffIDs))
        let own = compressing(as: CompressionSetting(labelOf: image.config))
        return try await mapBounded(tars, atOnce: ImageExport.layersAtOnce) { tar, diffID in
            // The tar of a layer that the store has may be a blob only because another image is not compressed.
            if !store.layers.contains(diffID), try store.blobs.verifiedSize(diffID) != nil {
                return try await own.converted(ImageLayer(diffID: diffID, source: .stored(tar)))
            }
            return ImageLayer(diffID: diffID, source: .stored(try await own.blob(of: diffID, inLocal: image)))
        }
    }

    private func blob(of diffID: BlobDigest, inLocal image: BaseImage) async throws -> Descriptor {
        do {
            return try await verified { try await compress(diffID, as: fetcher.compression) }
        } catch StoreError.notReproducible {
            // A local image does not say where its base came from, so only building it again can fetch the blob.
            try LayerCheck(of: store.layers).setAsideUnlessExportable(diffID)
            let reason = "the blob of the base layer \(diffID) is missing from \(store.root)"
            if let stage = fetcher.stage(at: .base(image)) { fetcher.broken.note(stage, reason: reason) }
            throw PublishingError("\(reason): build again, which fetches it")
        }
    }

    /// The layer in the format that the user chose. A blob of that format stays as it is, whatever its level.
    func converted(_ layer: ImageLayer) async throws -> ImageLayer {
        hasOtherFormat(layer) ? try await recompressed(layer) : layer
    }

    /// Whether the user chose a format, and the layer has a blob in another.
    func hasOtherFormat(_ layer: ImageLayer) -> Bool {
        guard let setting = fetcher.compression, let blob = layer.blob else { return false }
        return blob.mediaType.compression != setting.format
    }

    /// The layer with the format and level that the user chose.
    func recompressed(_ layer: ImageLayer) async throws -> ImageLayer {
        guard let old = layer.blob else { return layer }
        if compression == .standard, old.mediaType.compression == .gzip { return layer }
        let blob = try await reading(layer) { source in
            // The record of a layer that the store has remembers its blobs, so the next build finds this one.
            if store.layers.contains(layer.diffID, as: source) {
                return try await compress(layer.diffID, as: compression)
            }
            return try store.layers.recompress(
                source, holding: layer.diffID, as: compression, cores: compression.threads
            ) {
                try Task.checkCancellation()
            }.descriptor(in: store)
        }
        return ImageLayer(diffID: layer.diffID, source: .stored(blob))
    }

    /// Another layer with the same entries, all modified at `seconds`.
    func dated(_ layer: ImageLayer, at seconds: Int64) async throws -> ImageLayer {
        let copy = try await reading(layer) {
            try store.layers.copy(
                $0, holding: layer.diffID, dated: seconds, as: compression, cores: compression.threads
            ) {
                try Task.checkCancellation()
            }
        }
        return ImageLayer(diffID: copy.diffID, source: .stored(try copy.blob.descriptor(in: store)))
    }

    /// Calls `read` with the layer's blob in the store. `fetched` is what `fetch` gave, if it was called already.
    func reading<Value>(_ layer: ImageLayer, fetched: Descriptor? = nil, _ read: (BlobDigest) async throws -> Value)
        async throws -> Value
    {
        var fetched = fetched
        return try await BlobDirectory.retryingAfterDamage {
            if let blob = fetched.take() { return try await read(blob.digest) }
            return try await read(fetch(layer).blob.digest)
        }
    }

    /// A foreign blob is checked against its diff ID before it goes into another image.
    private func download(_ blob: Descriptor, _ diffID: BlobDigest, of image: BaseImage) async throws -> Bool {
        guard fetcher.stage(at: .base(image)) == nil else {
            return try await fetcher.blobs.fetch(blob, of: image.reference, report: report)
        }
        _ = try await fetcher.recover(blob, near: diffID, report: report)
        return try await fetcher.blobs.fetch(blob, unpackingTo: diffID, of: image.reference, report: report)
    }

    /// Of the tasks of this process that share a layer, one compresses it and the others find its blob.
    private func compress(_ diffID: BlobDigest, as setting: CompressionSetting?) async throws -> Descriptor {
        try await Self.packing.run([store.root.string, diffID.hex]) {
            do {
                return try store.layers.compressed(diffID, as: setting, cores: compression.threads) {
                    try Task.checkCancellation()
                }
                .descriptor(in: store)
            } catch is StoreError where !store.layers.contains(diffID) { throw LostLayer(inStore: diffID) }
        }
    }
}
