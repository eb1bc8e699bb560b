// Copies images out of the repo: to any registry, or with their blobs into files.
package import BlobStore
package import Digests
package import Fetching
package import Images
package import Layers
package import Registry
package import Reports
import Stages
import SystemPackage
import Tasks

package struct ImageExport: Sendable {
    let store: Store
    let client: RegistryClient
    private var supply: LayerSupply
    let images: any PublishedLayers
    private let report: @Sendable (BuildEvent) -> Void
    private var blobSources: [BlobDigest: RepositoryName] = [:]

    /// By the store's root and the diff ID. The store itself lets every caller compress a layer that has no blob yet.
    private static let packing = KeyedFlights<[String]>()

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

    /// The same, with repositories that are known to have blobs: a push to their registry asks it to mount them.
    package func mounting(from sources: [BlobDigest: RepositoryName]) -> ImageExport {
        var export = self
        export.blobSources = sources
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
        for (layer, diffID) in zip(try await packedInTurn(origin), origin.config.diffIDs) {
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
        for (layer, diffID) in zip(try await packedInTurn(origin), origin.config.diffIDs) {
            try await withBlob(layer, of: origin) {
                try store.layers.reading(layer.digest) { try files.add($0, expecting: diffID) }
            }
        }
    }

    /// Of the exports of this process that share a layer, one compresses it and the others find its blob.
    private func packedInTurn(_ origin: BaseImage) async throws -> [Descriptor] {
        guard images.isLocal else { return try packedLayers(of: origin) }
        var layers: [Descriptor] = []
        for (layer, diffID) in zip(origin.manifest.layers, origin.config.diffIDs) {
            layers.append(try await Self.packing.run([store.root.string, diffID.hex]) { try packed(layer, diffID) })
        }
        return layers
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
        try await upload(to: target.repository, subject).push(content, style: style, at: [ManifestTarget(target)])
    }

    /// The same for several names, with the result for each. Blobs go to each repository once, and are mounted from the
    /// first repository of a registry into its others.
    ///
    /// - Parameter byDigest: makes no tags.
    package func push(
        _ content: ExportedContent, style: ImageStyle, to names: [ImageReference], byDigest: Bool
    ) async throws -> [ImageIdentity] {
        var pushed: [RepositoryName: ImageIdentity] = [:]
        for name in names where pushed[name.repository] == nil {
            let first = names.map(\.repository).first { $0.registry == name.repository.registry }
            let targets = byDigest ? [] : names.filter { $0.repository == name.repository }.map { ManifestTarget($0) }
            pushed[name.repository] = try await upload(
                to: name.repository, name.text, after: first == name.repository ? nil : first
            ).push(content, style: style, at: targets)
        }
        return names.compactMap { pushed[$0.repository] }
    }

    /// A manifest, after everything that it names; without `target`, by its digest. Gives the documents that the
    /// registry has stored.
    @discardableResult
    func push(
        _ image: PushedImage, at target: ManifestTarget?, of origin: BaseImage, to repository: RepositoryName,
        _ subject: String
    ) async throws -> (manifest: EncodedDocument, config: EncodedDocument) {
        try await upload(to: repository, subject).push(image, of: origin, at: target)
    }

    private func upload(
        to repository: RepositoryName, _ subject: String, after sibling: RepositoryName? = nil
    ) -> ImageUpload {
        ImageUpload(export: self, to: repository, subject: subject, supply: supply, report: report) { [blobSources] in
            sibling ?? blobSources[$0].flatMap { $0.registry == repository.registry ? $0 : nil }
        }
    }

    /// The blob of a layer, fetched where it is not on this node.
    func blob(_ layer: Descriptor, of image: ExportedImage) async throws -> OwnedBlob {
        try await opened(layer, of: image.origin).file
    }

    func opened(_ layer: Descriptor, of origin: BaseImage) async throws -> (file: OwnedBlob, isFetched: Bool) {
        do {
            let isFetched = try await supply.fetch(layer, of: origin, report: report)
            return (try OwnedBlob(store.blobs.open(layer.digest)), isFetched)
        } catch {
            supply.note(error, in: StageContent(root: .base(origin)))
            throw error
        }
    }
}
