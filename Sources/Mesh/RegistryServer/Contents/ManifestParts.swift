// What manifests in the store name, for those who clean: each is read once, since a manifest never changes.
import BlobStore
import Digests
import Images
import Synchronization

package final class ManifestParts: Sendable {
    private let known = Mutex<[BlobDigest: [BlobDigest]]>([:])

    /// Manifests that are remembered; with more of them all are read again.
    private static let manifestsMax = 100_000

    package init() {}

    /// None of a manifest that is gone: nobody can ask for them by it.
    func parts(of manifest: BlobDigest, in blobs: BlobDirectory) throws -> [BlobDigest] {
        guard blobs.contains(manifest) else { return [] }
        if let parts = known.withLock({ $0[manifest] }) { return parts }
        let parts: [BlobDigest]
        do {
            let bytes = try blobs.look(at: manifest, atMost: Manifest.bytesMax)
            parts = try Self.parts(StoredManifest(bytes, contentType: nil))
        } catch StoreError.absentBlob, StoreError.corrupt { return [] }
        known.withLock { known in
            if known.count >= Self.manifestsMax { known = [:] }
            known[manifest] = parts
        }
        return parts
    }

    /// With layers that have another address, too: some clients push them all the same.
    private static func parts(_ manifest: StoredManifest) -> [BlobDigest] {
        switch manifest.document {
        case .image(let image): [image.config.digest] + image.layers.map(\.digest)
        case .index(let index): index.manifests.map(\.digest)
        }
    }
}
