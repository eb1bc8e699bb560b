// Copies images out of the repo: to any registry, or with their blobs into files.
package import BlobStore
import Digests
package import Fetching
package import Images
import Layers
package import Registry
package import Reports
import Stages

package struct ImageExport: Sendable {
    let store: Store
    let client: RegistryClient
    private let supply: LayerSupply
    let images: any PublishedLayers
    private let report: @Sendable (BuildEvent) -> Void

    private var threads: Int { (supply.compression ?? .standard).threads }

    package init(
        store: Store, client: RegistryClient, supply: LayerSupply, images: any PublishedLayers,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) {
        self.store = store
        self.client = client
        self.supply = supply
        self.images = images
        self.report = report
    }

    /// The image of a record, or the images of its platforms, as they will be exported.
    package func content(
        of record: ImageRecord, adding labels: [String: String], date: SourceDate?
    ) async throws -> ExportedContent {
        guard !record.platforms.isEmpty else {
            return .image(try await image(of: record.facts.id, adding: labels, date: date))
        }
        var images: [(platform: Platform, image: ExportedImage)] = []
        for entry in try IndexedStages(record).entries {
            images.append((entry.platform, try await image(of: entry.stage, adding: labels, date: date)))
        }
        return .index(images)
    }

    /// The image of a stage as it will be exported.
    private func image(
        of stage: StageID, adding labels: [String: String], date: SourceDate?
    ) async throws -> ExportedImage {
        let origin = try await images.image(of: stage)
        var config = origin.config
        let base = try await date?.base(of: stage, in: images) ?? config
        date?.apply(to: &config, on: base)
        var layers: [Descriptor] = []
        for (layer, diffID) in zip(try packedLayers(of: origin), origin.config.diffIDs) {
            guard let date, layers.count >= base.diffIDs.count else {
                layers.append(try await converted(layer, diffID, of: origin))
                continue
            }
            let dated = try await withBlob(layer, of: origin) {
                try store.layers.copy(
                    layer.digest, holding: diffID, dated: date.seconds, as: supply.compression ?? .standard,
                    cores: threads
                ) { try Task.checkCancellation() }
            }
            config.diffIDs[layers.count] = dated.diffID
            layers.append(try dated.blob.descriptor(in: store))
        }
        return ExportedImage(origin, config: config, layers: layers, addedLabels: labels)
    }

    func packedLayers(of origin: BaseImage) throws -> [Descriptor] {
        try zip(origin.manifest.layers, origin.config.diffIDs).map { try packed($0, $1) }
    }

    /// A local image names its layers by their tars: here each gets a packed form. Unless the user chose a compression, that
    /// of a base is the one it came in.
    func packed(_ layer: Descriptor, _ diffID: BlobDigest) throws -> Descriptor {
        guard layer.mediaType.compression == LayerCompression.none, layer.digest == diffID,
            !store.blobs.contains(diffID)
        else { return layer }
        return try store.layers
            .compressed(diffID, as: supply.compression, cores: threads) { try Task.checkCancellation() }
            .descriptor(in: store)
    }

    /// The layer in the format that the user chose. One that has that format stays as it is, whatever its level.
    private func converted(_ layer: Descriptor, _ diffID: BlobDigest, of origin: BaseImage) async throws -> Descriptor {
        guard let setting = supply.compression, layer.mediaType.compression != setting.format.mediaType.compression
        else { return layer }
        return try await withBlob(layer, of: origin) {
            try store.layers.recompress(layer.digest, holding: diffID, as: setting, cores: threads) {
                try Task.checkCancellation()
            }.descriptor(in: store)
        }
    }

    /// Calls `read` when the layer's blob is in the store.
    private func withBlob<Value>(_ layer: Descriptor, of origin: BaseImage, _ read: () throws -> Value) async throws
        -> Value
    {
        do {
            _ = try await opened(layer, of: origin)
            return try read()
        } catch StoreError.corrupt {
            // The damaged blob was removed from the store, and is fetched again.
            _ = try await opened(layer, of: origin)
            return try read()
        }
    }

    /// Pushes `content` and puts it under `target`: blobs that the registry has are mounted, not sent. The images of an
    /// index get no tags.
    package func push(_ content: ExportedContent, to target: ImageReference, subject: String) async throws {
        func put(_ image: ExportedImage, at name: ManifestTarget?) async throws -> Descriptor {
            let pushed = PushedImage(image.config.encoded(), layers: image.layers)
            return try await push(pushed, at: name, of: image.origin, to: target.repository, subject).manifest
                .descriptor
        }
        switch content {
        case .image(let image): _ = try await put(image, at: ManifestTarget(target))
        case .index(let images):
            var manifests: [(platform: Platform, manifest: Descriptor)] = []
            for (platform, image) in images { manifests.append((platform, try await put(image, at: nil))) }
            try await client.putIndex(ManifestIndex(manifests), at: ManifestTarget(target), of: target.repository)
        }
    }

    /// A manifest, after everything that it names; without `target`, by its digest. Gives the documents that the registry
    /// has stored.
    @discardableResult
    func push(
        _ image: PushedImage, at target: ManifestTarget?, of origin: BaseImage, to repository: RepositoryName,
        _ subject: String
    ) async throws -> (manifest: EncodedDocument, config: EncodedDocument) {
        let diffIDs = origin.config.diffIDs
        for (layer, diffID) in zip(image.manifest.layers, diffIDs) {
            let upload = LayerUpload(
                diffID, as: layer, above: diffIDs, to: repository, mountFrom: origin.reference.repository,
                subject: subject)
            if try await supply.uploads?.upload(upload, with: client, report: report) != nil { continue }
            try await push(layer, of: origin, to: repository, mountFrom: origin.reference.repository, subject)
        }
        let image = try await image.withLayer(in: repository, client, store)
        let config = image.config
        try await client.push(config, to: repository)
        let manifest = try await client.putImage(image.document, at: target, of: repository) { blob in
            if blob.digest == config.digest {
                try await client.push(config, to: repository, asksFirst: false)
            } else {
                try await push(blob, of: origin, to: repository, mountFrom: nil, subject, asksFirst: false)
            }
        }
        return (manifest, config)
    }

    private func push(
        _ layer: Descriptor, of origin: BaseImage, to repository: RepositoryName, mountFrom other: RepositoryName?,
        _ subject: String, asksFirst: Bool = true
    ) async throws {
        let reader = LazyBlob { try await opened(layer, of: origin) }
        let transfer = Transfer(.push, subject: subject, blob: layer.digest)
        let report = report
        try await client.pushBlob(
            layer.digest, size: layer.size, to: repository, mountFrom: other, asksFirst: asksFirst,
            progress: { report(.transferred(transfer, byteCount: $0, total: layer.size)) },
            source: { offset, count in try await reader.file().read(offset, count) })
    }

    /// The blob of a layer, fetched where it is not on this node.
    func blob(_ layer: Descriptor, of image: ExportedImage) async throws -> OwnedBlob {
        try await opened(layer, of: image.origin).file
    }

    private func opened(_ layer: Descriptor, of origin: BaseImage) async throws -> (file: OwnedBlob, isFetched: Bool) {
        do {
            let isFetched = try await supply.fetch(layer, of: origin, report: report)
            return (try OwnedBlob(store.blobs.open(layer.digest)), isFetched)
        } catch {
            supply.note(error, in: StageContent(root: .base(origin)))
            throw error
        }
    }
}
