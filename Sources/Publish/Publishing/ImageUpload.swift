// Pushes an exported image to one repository.
import BlobStore
import Digests
import Fetching
import Images
import Registry
import Tasks

/// An upload pushes several blobs at a time, and each manifest after the blobs that it names. A blob that the registry
/// then misses is sent again.
struct ImageUpload: Sendable {
    private let pusher: LayerPusher

    private var client: RegistryClient { pusher.client }
    private var repository: RepositoryName { pusher.repository }
    private var store: Store { pusher.blobs.store }

    private static let layersAtOnce = 8
    private static let platformsAtOnce = 4
    /// By registry and diff ID. Of the builds of this process that share a layer, one uploads it and the others mount it.
    private static let firstPushes = SingleFlight<[String]>()

    init(_ pusher: LayerPusher) { self.pusher = pusher }

    /// Without `targets`, by its digest.
    func push(_ content: ExportedContent, style: ImageStyle, at targets: [ManifestTarget]) async throws -> ImageIdentity
    {
        let style = style.adding(content.annotations)
        let stored: EncodedDocument
        let identity: ImageIdentity
        switch content {
        case .image(let image):
            let platform = image.config.platform
            let pushed = try await pushBlobs(of: image, for: platform, style: style)
            let manifest = try await put(pushed, of: image.layers, at: targets.first)
            stored = manifest
            identity = ImageIdentity(
                descriptor: style.descriptor(of: manifest.descriptor, for: platform), config: pushed.config.digest)
        case .index(let images):
            let pushed = try await mapBounded(images, atOnce: Self.platformsAtOnce) {
                try await push($0.image, for: $0.platform, style: style)
            }
            let index = style.index(
                zip(images, pushed).map { ($0.platform, $1.manifest) }, attested: pushed.compactMap(\.attestation))
            stored = try await put(index, at: targets.first)
            identity = ImageIdentity(descriptor: style.descriptor(of: stored.descriptor, for: nil), config: nil)
        }
        // One at a time: each rewrites the repository's link to the manifest in Docker's registry 2.
        for target in targets.dropFirst() { try await client.putManifest(stored, at: target, of: repository) }
        return identity
    }

    /// For an image whose manifest is given, so each of `layers` has its blob. Gives what the registry has stored.
    func push(_ image: PushedImage, of layers: [ImageLayer], at target: ManifestTarget) async throws
        -> (manifest: EncodedDocument, config: EncodedDocument)
    {
        let image = try await image.withLayer(in: repository, client, store)
        _ = try await push(layers, and: image.config)
        return (try await put(image, of: layers, at: target), image.config)
    }

    private func pushBlobs(of image: ExportedImage, for platform: Platform, style: ImageStyle) async throws
        -> PushedImage
    {
        let config = image.config.encoded()
        guard image.layers.isEmpty else {
            return PushedImage(
                config, layers: try await push(image.layers, and: config), style: style, platform: platform)
        }
        let pushed = try await PushedImage(config, layers: [], style: style, platform: platform)
            .withLayer(in: repository, client, store)
        try await client.push(pushed.config, to: repository)
        return pushed
    }

    /// Gives the blobs in the order of `layers`. The largest begin first.
    private func push(_ layers: [ImageLayer], and config: EncodedDocument) async throws -> [Descriptor] {
        async let pushedConfig: Void = client.push(config, to: repository)
        let order = layers.indices.sorted { layers[$0].byteCount > layers[$1].byteCount }
        let diffIDs = layers.map(\.diffID)
        let uploaded = UploadedLayers()
        let blobs = try await mapBounded(order, atOnce: Self.layersAtOnce) { place in
            try await uploaded.ensure(layers[place]) { try await push(layers[place], beside: diffIDs) }.descriptor
        }
        try await pushedConfig
        return zip(order, blobs).sorted { $0.0 < $1.0 }.map(\.1)
    }

    private func push(_ layer: ImageLayer, beside others: [BlobDigest]) async throws -> LayerPusher.Pushed {
        guard layer.repository?.registry != repository.registry else {
            return try await pusher.push(layer, beside: others)
        }
        let history = PushHistory(store)
        func earlier() -> RepositoryName? {
            history.pushes(of: layer.diffID).map(\.repository).first { $0.registry == repository.registry }
        }
        func pushAndNote() async throws -> LayerPusher.Pushed {
            let pushed = try await pusher.push(layer, beside: others, pushedTo: earlier())
            history.note(layer.diffID, as: pushed.descriptor, in: repository)
            return pushed
        }
        // All that wait go on after one attempt, and each gets its own error: the logins differ, and timeouts must not add up.
        var first: Result<LayerPusher.Pushed, any Error>?
        try await Self.firstPushes.share([repository.registry, layer.diffID.hex]) {
            guard earlier() == nil else { return }
            do { first = .success(try await pushAndNote()) } catch { first = .failure(error) }
        }
        if let first { return try first.get() }
        return try await pushAndNote()
    }

    /// Gives the form of the manifest that was stored. Blobs that the registry misses are sent again.
    private func put(_ image: PushedImage, of layers: [ImageLayer], at target: ManifestTarget?) async throws
        -> EncodedDocument
    {
        try await client.putImage(image.document, at: target, of: repository) { blob in
            if blob.digest == image.config.digest {
                try await client.push(image.config, to: repository, asksFirst: false)
            } else if let (_, layer) = zip(image.manifest.layers, layers).first(where: { $0.0.digest == blob.digest }) {
                try await pusher.sendAgain(blob, of: layer)
            } else {
                // The placeholder of an image without layers.
                try await pusher.send(blob, asksFirst: false)
            }
        }
    }

    /// An image of an index, and its attestation.
    private func push(_ image: ExportedImage, for platform: Platform, style: ImageStyle) async throws -> (
        manifest: Descriptor, attestation: Descriptor?
    ) {
        let pushed = try await pushBlobs(of: image, for: platform, style: style)
        // An attested manifest has OCI's form, which is stored byte for byte: its digest is known from here on.
        let attested = style.attestation?.documents(
            about: pushed.document.descriptor, layers: pushed.manifest.layers, for: platform)
        async let stored = put(pushed, of: image.layers, at: nil)
        _ = try await mapBounded(attested?.blobs ?? [], atOnce: Self.layersAtOnce) {
            try await client.push($0, to: repository)
        }
        let descriptor = try await stored.descriptor
        if let attested {
            try await client.putManifest(attested.manifest, at: .digest(attested.manifest.digest), of: repository) {
                lost in
                for blob in attested.blobs where blob.digest == lost.digest {
                    try await client.push(blob, to: repository, asksFirst: false)
                }
            }
        }
        return (descriptor, attested?.entry)
    }

    /// Gives the form that was stored.
    private func put(_ index: ManifestIndex, at target: ManifestTarget?) async throws -> EncodedDocument {
        let given = index.encoded()
        let other = index.inOCIForm.encoded()
        if let target {
            return try await client.putIndex(index, at: target, of: repository) == given.digest ? given : other
        }
        // `putIndex` would put the other form under the digest of the first.
        do {
            try await client.putManifest(given, at: .digest(given.digest), of: repository)
            return given
        } catch let error as RegistryError where error.isForMediaType && given != other {
            try await client.putManifest(other, at: .digest(other.digest), of: repository)
            return other
        }
    }
}
