// Pushes an exported image to one repository: its blobs several at a time, then the manifests that name them.
import BlobStore
import Digests
import Fetching
import Images
import Registry
import Reports
import Stages
import Tasks

struct ImageUpload: Sendable {
    private enum Blob: Sendable {
        case layer(Descriptor, diffID: BlobDigest)
        case document(EncodedDocument)
    }

    private let export: ImageExport
    private let repository: RepositoryName
    private let subject: String
    private let supply: LayerSupply
    private let report: @Sendable (BuildEvent) -> Void
    private let mountSource: @Sendable (BlobDigest) -> RepositoryName?

    private var client: RegistryClient { export.client }

    /// Of one image.
    private static let blobsAtOnce = 8
    private static let platformsAtOnce = 4

    /// - Parameter mountSource: a repository of the same registry that has a layer; nil for the image's own.
    init(
        export: ImageExport, to repository: RepositoryName, subject: String, supply: LayerSupply,
        report: @escaping @Sendable (BuildEvent) -> Void,
        mountSource: @escaping @Sendable (BlobDigest) -> RepositoryName?
    ) {
        (self.export, self.repository, self.subject) = (export, repository, subject)
        (self.supply, self.report, self.mountSource) = (supply, report, mountSource)
    }

    /// Without `targets`, by its digest.
    func push(_ content: ExportedContent, style: ImageStyle, at targets: [ManifestTarget]) async throws -> ImageIdentity
    {
        let stored: EncodedDocument
        let identity: ImageIdentity
        switch content {
        case .image(let image):
            let platform = image.config.platform
            let pushed = PushedImage(image.config.encoded(), layers: image.layers, style: style, platform: platform)
            let (manifest, config) = try await push(pushed, of: image.origin, at: targets.first)
            stored = manifest
            identity = ImageIdentity(
                descriptor: style.descriptor(of: manifest.descriptor, for: platform), config: config.digest)
        case .index(let images):
            let manifests = try await mapBounded(images, atOnce: Self.platformsAtOnce) {
                (platform: $0.platform, manifest: try await push($0.image, for: $0.platform, style: style))
            }
            stored = try await put(style.index(manifests), at: targets.first)
            identity = ImageIdentity(descriptor: style.descriptor(of: stored.descriptor, for: nil), config: nil)
        }
        // One at a time: each rewrites the repository's link to the manifest in Docker's registry 2.
        for target in targets.dropFirst() { try await client.putManifest(stored, at: target, of: repository) }
        return identity
    }

    /// Gives the documents that the registry has stored.
    func push(
        _ image: PushedImage, of origin: BaseImage, at target: ManifestTarget?, along others: [EncodedDocument] = []
    ) async throws -> (manifest: EncodedDocument, config: EncodedDocument) {
        let image = try await image.withLayer(in: repository, client, export.store)
        let config = image.config
        var seen: Set<BlobDigest> = []
        // A placeholder layer has no diff ID in `origin`, and was pushed above.
        let layers = zip(image.manifest.layers, origin.config.diffIDs).filter { seen.insert($0.0.digest).inserted }
        let blobs =
            layers.sorted { $0.0.size > $1.0.size }.map { Blob.layer($0, diffID: $1) }
            + ([config] + others).map(Blob.document)
        _ = try await mapBounded(blobs, atOnce: Self.blobsAtOnce) { try await push($0, of: origin) }
        let manifest = try await client.putImage(image.document, at: target, of: repository) { blob in
            if blob.digest == config.digest {
                try await client.push(config, to: repository, asksFirst: false)
            } else {
                try await send(blob, of: origin, mountFrom: nil, asksFirst: false)
            }
        }
        return (manifest, config)
    }

    /// An image of an index, and its attestation.
    private func push(_ image: ExportedImage, for platform: Platform, style: ImageStyle) async throws -> Descriptor {
        let pushed = try await PushedImage(
            image.config.encoded(), layers: image.layers, style: style, platform: platform
        )
        .withLayer(in: repository, client, export.store)
        // An attested manifest has OCI's form, which is stored byte for byte: its digest is known from here on.
        let attested = style.attestation?.documents(about: pushed.document.descriptor, for: platform)
        let stored = try await push(pushed, of: image.origin, at: nil, along: attested?.blobs ?? []).manifest
        if let attested {
            try await client.putManifest(attested.manifest, at: .digest(attested.manifest.digest), of: repository) {
                lost in
                for blob in attested.blobs where blob.digest == lost.digest {
                    try await client.push(blob, to: repository, asksFirst: false)
                }
            }
        }
        return stored.descriptor
    }

    /// Gives the form that was stored.
    private func put(_ index: ManifestIndex, at target: ManifestTarget?) async throws -> EncodedDocument {
        let (given, other) = (index.encoded(), index.inOCIForm.encoded())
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

    private func push(_ blob: Blob, of origin: BaseImage) async throws {
        switch blob {
        case .document(let document): try await client.push(document, to: repository)
        case .layer(let layer, let diffID):
            let source = mountSource(layer.digest) ?? origin.reference.repository
            let upload = LayerUpload(
                diffID, as: layer, above: origin.config.diffIDs, to: repository, mountFrom: source, subject: subject)
            if try await supply.uploads?.upload(upload, with: client, report: report) != nil { return }
            try await send(layer, of: origin, mountFrom: source)
        }
    }

    private func send(
        _ layer: Descriptor, of origin: BaseImage, mountFrom other: RepositoryName?, asksFirst: Bool = true
    ) async throws {
        let reader = LazyBlob { try await export.opened(layer, of: origin) }
        let transfer = Transfer(.push, subject: subject, blob: layer.digest)
        try await client.pushBlob(
            layer.digest, size: layer.size, to: repository, mountFrom: other, asksFirst: asksFirst,
            progress: { report(.transferred(transfer, byteCount: $0, total: layer.size)) },
            source: { offset, count in try await reader.file().read(offset, count) })
    }
}
