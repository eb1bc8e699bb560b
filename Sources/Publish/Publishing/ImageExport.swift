// Copies images out of the repo: to any registry, or with their blobs into files.
package import BlobStore
package import Digests
package import Fetching
package import Images
package import Layers
package import Registry
package import Reports
import Stages

package struct ImageExport: Sendable {
    let store: Store
    let client: RegistryClient
    private var supply: LayerSupply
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

    /// The same with layers in another compression; nil changes nothing.
    package func compressing(as setting: CompressionSetting?) -> ImageExport {
        var export = self
        export.supply.compression = setting ?? supply.compression
        return export
    }

    /// The image of a record, or the images of its platforms, as they will be exported.
    package func content(
        of record: ImageRecord, removing removed: RemovedLabels = .service, adding labels: [String: String],
        date: SourceDate?
    ) async throws -> ExportedContent {
        guard !record.platforms.isEmpty else {
            return .image(try await image(of: record.facts.id, removing: removed, adding: labels, date: date))
        }
        var images: [(platform: Platform, image: ExportedImage)] = []
        for entry in try IndexedStages(record).entries {
            images.append(
                (entry.platform, try await image(of: entry.stage, removing: removed, adding: labels, date: date)))
        }
        return .index(images)
    }

    /// The image of a stage as it will be exported.
    private func image(
        of stage: StageID, removing removed: RemovedLabels, adding labels: [String: String], date: SourceDate?
    ) async throws -> ExportedImage {
        let origin = try await images.image(of: stage)
        var config = origin.config
        let base = try await date?.base(of: stage, in: images) ?? config
        date?.apply(to: &config, on: base)
        var layers: [Descriptor] = []
        for (layer, diffID) in zip(try packedLayers(of: origin), origin.config.diffIDs) {
            guard let date, date.rewritesLayers, layers.count >= base.diffIDs.count else {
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
        return ExportedImage(origin, config: config, layers: layers, removing: removed, addedLabels: labels)
    }

    /// Adds the layers of a stage to `files`, from whichever blobs hold them.
    package func addLayers(of stage: StageID, to files: FlatFileSystem) async throws {
        let origin = try await images.image(of: stage)
        for (layer, diffID) in zip(try packedLayers(of: origin), origin.config.diffIDs) {
            try await withBlob(layer, of: origin) {
                try store.layers.reading(layer.digest) { try files.add($0, expecting: diffID) }
            }
        }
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
    /// index get no tags. Gives what the registry has stored, which may have another form or a placeholder layer.
    @discardableResult
    package func push(
        _ content: ExportedContent, style: ImageStyle = .standard, to target: ImageReference, subject: String
    ) async throws -> ImageIdentity {
        func put(
            _ image: ExportedImage, for platform: Platform, at name: ManifestTarget?
        ) async throws -> (manifest: EncodedDocument, config: EncodedDocument) {
            let pushed = PushedImage(image.config.encoded(), layers: image.layers, style: style, platform: platform)
            return try await push(pushed, at: name, of: image.origin, to: target.repository, subject)
        }
        switch content {
        case .image(let image):
            let platform = image.config.platform
            let (manifest, config) = try await put(image, for: platform, at: ManifestTarget(target))
            return ImageIdentity(
                descriptor: style.descriptor(of: manifest.descriptor, for: platform), config: config.digest)
        case .index(let images):
            var manifests: [(platform: Platform, manifest: Descriptor)] = []
            for (platform, image) in images {
                manifests.append((platform, try await put(image, for: platform, at: nil).manifest.descriptor))
            }
            let index = style.index(manifests)
            let digest = try await client.putIndex(index, at: ManifestTarget(target), of: target.repository)
            let stored = (index.encoded().digest == digest ? index : index.inOCIForm).encoded()
            return ImageIdentity(descriptor: style.descriptor(of: stored.descriptor, for: nil), config: nil)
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
