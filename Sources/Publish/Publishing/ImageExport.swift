// Takes images to registries and files.
package import BlobStore
import Digests
package import Fetching
package import Images
package import Layers
package import Registry
package import Reports
package import Stages
import Tasks

/// An export fetches a layer to this host only if an output reads or rewrites it.
package struct ImageExport: Sendable {
    /// These are the changes that an output makes to a finished image.
    package struct Changes: Sendable {
        package var labels: [String: String] = [:]
        /// `SOURCE_DATE_EPOCH`
        package var sourceDate: Int64?
        /// The files of built layers get the source date, too.
        package var rewritesTimestamps = false
        /// The base's layers get the export's compression, too.
        package var forcesCompression = false

        package init() {}
    }

    /// Layers that are fetched or compressed at once.
    static let layersAtOnce = 4

    let client: RegistryClient
    private(set) var blobs: LayerBlobs

    package var store: Store { blobs.store }

    package init(
        store: Store, client: RegistryClient, fetcher: LayerFetcher, report: @escaping @Sendable (BuildEvent) -> Void
    ) {
        self.client = client
        blobs = LayerBlobs(store: store, fetcher: fetcher, report: report)
    }

    /// The same with layers in another compression; nil changes nothing.
    package func compressing(as setting: CompressionSetting?) -> ImageExport {
        var export = self
        export.blobs = blobs.compressing(as: setting)
        return export
    }

    /// Reads only the layers that `changes` rewrite.
    package func image(of image: FinishedImage, with changes: Changes) async throws -> ExportedImage {
        var config = image.config
        if let seconds = changes.sourceDate { config.setTime(seconds, keepingEntries: image.baseHistoryCount) }
        let layers = try await mapBounded(image.layers, atOnce: Self.layersAtOnce) { layer in
            if case .built = layer.source, changes.rewritesTimestamps, let seconds = changes.sourceDate {
                return try await blobs.dated(layer, at: seconds)
            }
            return changes.forcesCompression ? try await blobs.recompressed(layer) : layer
        }
        return ExportedImage(config: config, layers: layers, addedLabels: changes.labels)
    }

    /// Throws `LostLayer` for one that no host has.
    package func fetchBuiltLayers(of images: [FinishedImage]) async throws {
        for image in images { try await blobs.fetcher.bring(image.builtLayers, report: blobs.report) }
    }

    /// Only this build knows where such layers are.
    package func hasLayersOfRemoteCache(_ image: FinishedImage) -> Bool {
        image.builtLayers.contains { blobs.fetcher.isInRemoteCache($0.diffID) }
    }

    /// The blob of a step's layer, which the store has afterwards.
    package func storedBlob(of layer: LayerID) async throws -> Descriptor {
        try await blobs.fetchVerified(ImageLayer(layer))
    }

    /// Pushes a step's layer alone.
    ///
    /// - Parameter other: a repository that may have it.
    package func push(_ layer: LayerID, to repository: RepositoryName, near other: RepositoryName?) async throws
        -> Descriptor
    {
        let known = PushHistory(store).pushes(of: layer.diffID).map(\.repository).first {
            $0.registry == repository.registry
        }
        return try await LayerPusher(
            blobs: blobs, client: client, repository: repository, subject: repository.description
        )
        .push(ImageLayer(layer), pushedTo: known ?? other).descriptor
    }

    package func addLayers(of image: ExportedImage, to files: FlatFileSystem) async throws {
        let layers = image.layers
        let fetched = try await mapBounded(layers, atOnce: Self.layersAtOnce) { try await blobs.fetch($0).blob }
        await store.evictor?.makeSpace(forUnpacking: fetched.reduce(0) { $0 + $1.size })
        for (layer, blob) in zip(layers, fetched) {
            try await blobs.reading(layer, fetched: blob) {
                try store.layers.reading($0) { try files.add($0, expecting: layer.diffID) }
            }
        }
    }

    /// For a file. Built layers are fetched and compressed, since the manifests name their blobs.
    package func documents(of content: ExportedContent, style: ImageStyle) async throws -> ImageDocuments {
        try await ImageDocuments(content, style: style) {
            if let blob = $0.blob { return (blob, $0) }
            let blob = try await blobs.fetchVerified($0)
            return (blob, ImageLayer(diffID: $0.diffID, source: .stored(blob)))
        }
    }

    /// The digests alone, for which layers stay on their nodes.
    package func identity(of content: ExportedContent, style: ImageStyle) async throws -> ImageIdentity {
        try await ImageDocuments(content, style: style) { (try await blobs.descriptor(of: $0), $0) }.identity
    }

    /// Pushes `content` and puts it under `target`. The images of an index get no tags. Gives what the registry has stored,
    /// which may have another form or a placeholder layer.
    @discardableResult
    package func push(
        _ content: ExportedContent, style: ImageStyle = .standard, to target: ImageReference, subject: String
    ) async throws -> ImageIdentity {
        try await upload(to: target.repository, subject).push(content, style: style, at: [ManifestTarget(target)])
    }

    /// The same for several names, with the result for each. Blobs go to each repository once.
    ///
    /// - Parameter byDigest: makes no tags.
    package func push(
        _ content: ExportedContent, style: ImageStyle, to names: [ImageReference], byDigest: Bool
    ) async throws -> [ImageIdentity] {
        var pushed: [RepositoryName: ImageIdentity] = [:]
        for name in names where pushed[name.repository] == nil {
            let targets = byDigest ? [] : names.filter { $0.repository == name.repository }.map { ManifestTarget($0) }
            pushed[name.repository] = try await upload(to: name.repository, name.text)
                .push(content, style: style, at: targets)
        }
        return names.compactMap { pushed[$0.repository] }
    }

    func upload(to repository: RepositoryName, _ subject: String) -> ImageUpload {
        ImageUpload(LayerPusher(blobs: blobs, client: client, repository: repository, subject: subject))
    }
}
