// Gets layers into one repository.
import BlobStore
import Digests
import Fetching
import Images
import Layers
import Registry
import Reports
import Stages
import Tasks

/// The pusher takes the cheapest way for each layer: it finds the blob in the repository, mounts it, has a node upload
/// it, or sends it from this host.
struct LayerPusher: Sendable {
    /// The blob in which the repository has the layer. `isPulled`: this host had to download it from another registry.
    typealias Pushed = (descriptor: Descriptor, isPulled: Bool)

    private(set) var blobs: LayerBlobs
    let client: RegistryClient
    let repository: RepositoryName
    /// The stage or image, for progress reports.
    let subject: String

    /// - Parameters:
    ///   - others: layers of the same image. A node that built one of them has the layers below it, too.
    ///   - earlier: a repository that may have the layer. It counts unless the layer's own is in the same registry.
    func push(_ layer: ImageLayer, beside others: [BlobDigest] = [], pushedTo earlier: RepositoryName? = nil)
        async throws -> Pushed
    {
        if let (blob, cache) = blobs.cached(layer), try await mount(blob, from: cache) { return (blob, false) }
        for cache in blobs.fetcher.remoteCaches { await cache.restoreOnNode(layer.diffID) }
        let source = layer.repository?.registry == repository.registry ? layer.repository : earlier
        // Nodes may have a built layer in different blobs: the manifest names the one that was uploaded.
        let upload =
            layer.blob == nil
            ? LayerUpload(
                layer.diffID, compression: blobs.compression, to: repository, mountFrom: source, subject: subject)
            : LayerUpload(
                layer.diffID, as: layer.blob, above: others, to: repository, mountFrom: source, subject: subject)
        if let blob = try await blobs.fetcher.uploads?.upload(upload, with: client, report: blobs.report) {
            return (blob, false)
        }
        return try await BlobDirectory.retryingAfterDamage { try await send(layer, mountFrom: source) }
    }

    /// The pusher for a stage of this form. A stage that does not convert layers has a digest without the format, so images
    /// without `compression` reuse it: it keeps the format of the flags, and takes only the level of werf.yaml.
    func compressing(for form: StageForm) -> LayerPusher {
        guard let setting = CompressionSetting(form), form.convertsLayers || setting.format == blobs.compression.format
        else { return self }
        var pusher = self
        pusher.blobs = blobs.compressing(as: setting)
        return pusher
    }

    /// Pushes the config and the layers of a stage side by side.
    func push(
        _ draft: ImageDraft, as form: StageForm, built: [BlobDigest], isConfigNew: Bool, _ uploaded: UploadedLayers
    ) async throws -> (image: PushedImage, layers: [Pushed]) {
        let config = draft.config.encoded()
        let style = ImageStyle.standard.adding(form.annotations)
        guard !draft.layers.isEmpty else {
            let image = try await PushedImage(config, layers: [], style: style)
                .withLayer(in: repository, client, blobs.store)
            try await client.push(image.config, to: repository, asksFirst: !isConfigNew)
            return (image, [])
        }
        async let configPush: Void = client.push(config, to: repository, asksFirst: !isConfigNew)
        let layers = try await mapBounded(draft.layers, atOnce: RegistryRepo.layersAtOnce) { layer -> Pushed in
            if form.convertsLayers, blobs.hasOtherFormat(layer) {
                return try await uploaded.ensure(layer, as: blobs.compression) {
                    try await pushConverted(layer, beside: draft.layers.map(\.diffID))
                }
            }
            if let blob = layer.blob, layer.repository == repository { return (blob, false) }
            return try await uploaded.ensure(layer, as: layer.blob == nil ? blobs.compression : nil) {
                try await push(layer, beside: built)
            }
        }
        try await configPush
        return (PushedImage(config, layers: layers.map(\.descriptor), style: style), layers)
    }

    /// A node that has the layer compresses and uploads it. Otherwise this host converts its blob.
    private func pushConverted(_ layer: ImageLayer, beside others: [BlobDigest]) async throws -> Pushed {
        let upload = LayerUpload(
            layer.diffID, compression: blobs.compression, above: others, to: repository, subject: subject)
        if let blob = try await blobs.fetcher.uploads?.upload(upload, with: client, report: blobs.report) {
            return (blob, false)
        }
        return try await BlobDirectory.retryingAfterDamage { try await send(blobs.converted(layer), mountFrom: nil) }
    }

    /// Sends a blob of the store.
    func send(_ blob: Descriptor, asksFirst: Bool = true) async throws {
        let file = LazyBlob { (try OwnedBlob(blobs.store.blobs.open(blob.digest)), false) }
        try await send(blob, from: file, mountFrom: nil, asksFirst: asksFirst)
    }

    /// For a blob that `push` gave, and that the registry then missed in a manifest.
    func sendAgain(_ blob: Descriptor, of layer: ImageLayer) async throws {
        if try await !blobs.fetcher.recover(blob, near: layer.diffID, report: blobs.report) {
            try await blobs.fetch(layer)
        }
        try await send(blob, asksFirst: false)
    }

    /// Whether the repository has the blob afterwards. None of its bytes move.
    private func mount(_ blob: Descriptor, from source: RepositoryName?) async throws -> Bool {
        try await client.pushBlob(
            blob.digest, size: blob.size, to: repository, mountFrom: source, delegate: { true }, source: { _, _ in [] })
            != .uploaded
    }

    private func send(_ layer: ImageLayer, mountFrom source: RepositoryName?) async throws -> Pushed {
        let blob = try await blobs.localDescriptor(of: layer)
        let file = LazyBlob {
            let isPulled = layer.blob == nil ? false : try await blobs.fetch(layer).isPulled
            return (try OwnedBlob(blobs.store.blobs.open(blob.digest)), isPulled)
        }
        try await send(blob, from: file, mountFrom: source, asksFirst: true)
        return (blob, await file.isFetched)
    }

    private func send(_ blob: Descriptor, from file: LazyBlob, mountFrom source: RepositoryName?, asksFirst: Bool)
        async throws
    {
        let transfer = Transfer(.push, subject: subject, blob: blob.digest)
        do {
            try await client.pushBlob(
                blob.digest, size: blob.size, to: repository, mountFrom: source, asksFirst: asksFirst,
                progress: { blobs.report(.transferred(transfer, byteCount: $0, total: blob.size)) },
                source: { offset, count in try await file.file().read(offset, count) })
        } catch let error as RegistryError where error.isBroken {
            // The registry got other bytes than the digest says: the store's copy may be damaged.
            if blobs.store.blobs.contains(blob.digest) { try blobs.store.blobs.verify(blob.digest) }
            throw error
        }
    }
}
