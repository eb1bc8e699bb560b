// Downloads the layers of an image from peers or from its registry, and adds them to the store.
import BlobStore
import Digests
import Images
import Layers
import Reports
import Stages
import Tasks

struct ImageUnpacker: Sendable {
    /// So many layers are fetched and unpacked at once: each holds a connection and a few descriptors.
    static let layersAtOnce = 4

    private let store: Store
    var blobs: BlobDownloader
    private let elsewhere: (any LayersElsewhere)?
    private let syncsInBackground: Bool
    var gate = SingleFlight<BlobDigest>()

    init(store: Store, blobs: BlobDownloader, elsewhere: (any LayersElsewhere)?, syncsInBackground: Bool) {
        self.store = store
        self.blobs = blobs
        self.elsewhere = elsewhere
        self.syncsInBackground = syncsInBackground
    }

    /// Returns the blobs that were fetched.
    ///
    /// - Parameter wanted: nil for all layers.
    func unpack(
        _ image: BaseImage, only wanted: Set<BlobDigest>?, report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> [BlobDigest] {
        let diffIDs = wanted.map { Array($0) } ?? image.config.diffIDs
        try store.pins.leaseLayers(diffIDs)
        let missing = zip(image.manifest.layers, image.config.diffIDs).filter {
            wanted?.contains($0.1) != false && !store.layers.contains($0.1, as: $0.0.digest)
        }
        guard !missing.isEmpty else { return [] }
        return try await discardingDownloadsOnFullDisk(of: missing.map(\.0)) {
            let fetched = try await mapBounded(missing, atOnce: Self.layersAtOnce) { layer, diffID in
                try await unpack(layer, diffID, of: image.reference, report: report) ? [layer.digest] : []
            }
            // All of them: an earlier try may have brought some and ended.
            if syncsInBackground { store.layers.syncInBackground(diffIDs) } else { try store.layers.sync(diffIDs) }
            return Array(fetched.joined())
        }
    }

    /// The layer that met the disk's end need not be the one that filled it: the others were only stopped.
    func discardingDownloadsOnFullDisk<Value>(of layers: [Descriptor], _ body: () async throws -> Value) async throws
        -> Value
    {
        do {
            return try await body()
        } catch  where StoreError.isDiskFull(error) {
            for layer in layers { try? store.blobs.partial(layer.digest)?.discard() }
            throw error
        }
    }

    /// Returns whether the layer was fetched from its registry, or that of a local image from a node.
    func unpack(
        _ layer: Descriptor, _ diffID: BlobDigest, of image: ImageReference,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> Bool {
        try await gate.run(diffID) {
            guard !store.layers.contains(diffID, as: layer.digest) else { return false }
            if image.repository.registry == RepositoryName.localStore {
                let name = LayerID(diffID: diffID, byteCount: layer.size)
                guard try await elsewhere?.bring(name, report: report) == true else { throw LostLayer(diffID) }
                return true
            }
            try store.pins.leaseBlobs([layer.digest])
            await store.evictor?.makeSpace(forUnpacking: layer.size)
            if let elsewhere, try store.blobs.verifiedSize(layer.digest) != layer.size {
                _ = try await elsewhere.bring(blob: layer, of: diffID, report: report)
            }
            return try await blobs.fetch(layer, of: image, report: report) {
                try store.layers.add(layer.digest, expecting: diffID) { try Task.checkCancellation() }
            }
        }
    }
}
