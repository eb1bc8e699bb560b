// Copies any manifest between two repositories.
import BlobStore
import Digests
import Images
import Registry

/// The copier keeps a manifest's bytes, and so its digest. It writes a manifest only after all that it refers to.
struct ArtifactCopier: Sendable {
    let client: RegistryClient
    let store: Store
    let source: RepositoryName
    let target: RepositoryName

    /// Manifests of one artifact: an index, and all below it.
    private static let manifestsMax = 1_000

    func copy(_ digest: BlobDigest) async throws {
        var seen: Set<BlobDigest> = []
        try await copy(digest, &seen)
    }

    private func copy(_ digest: BlobDigest, _ seen: inout Set<BlobDigest>) async throws {
        guard seen.insert(digest).inserted else { return }
        guard seen.count <= Self.manifestsMax else {
            throw PublishingError("it has more than \(Self.manifestsMax) manifests")
        }
        let fetched = try await client.manifest(.digest(digest), of: source)
        let document = try ManifestDocument(fetched.bytes, contentType: fetched.mediaType, keepsForeign: true)
        switch document {
        case .image(let manifest): try await copyBlobs(of: manifest)
        case .index(let index): for entry in index.manifests { try await copy(entry.digest, &seen) }
        }
        try await client.putManifest(
            EncodedDocument(bytes: fetched.bytes, mediaType: document.mediaType), at: .digest(digest), of: target
        ) { try await copy(blob: $0, asksFirst: false) }
    }

    func copyBlobs(of manifest: Manifest) async throws {
        for blob in [manifest.config] + manifest.layers { try await copy(blob: blob, asksFirst: true) }
    }

    private func copy(blob: Descriptor, asksFirst: Bool) async throws {
        guard !blob.isForeign else { return }
        let reader = LazyBlob { (try await fetch(blob), true) }
        try await client.pushBlob(
            blob.digest, size: blob.size, to: target, mountFrom: source, asksFirst: asksFirst,
            source: { offset, count in try await reader.file().read(offset, count) })
    }

    /// Through the store, as an artifact can be as large as a layer.
    private func fetch(_ blob: Descriptor) async throws -> OwnedBlob {
        var writer = try store.blobs.begin(expecting: blob.digest, size: blob.size)
        try await client.fetchBlob(
            blob.digest, size: blob.size, of: source,
            restart: { writer = try store.blobs.begin(expecting: blob.digest, size: blob.size) },
            into: { try writer.append($0) })
        _ = try writer.finish()
        return try OwnedBlob(store.blobs.open(blob.digest))
    }
}
