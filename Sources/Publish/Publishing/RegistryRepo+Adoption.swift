// Stages of other repos: copied with their layers, recorded like what this repo had before its ledger, and tagged as there.
import BlobStore
package import Digests
import Fetching
import Images
import Ledgers
import Locks
import Registry
package import Solver
import Stages
import Tasks

extension RegistryRepo: AdoptingRepo {
    package func adopt(
        _ id: StageID, from other: RegistryImages, beside own: TagListing
    ) async throws -> PublishedStage? {
        let stored = try await other.stored(id)
        let manifest = EncodedDocument(
            bytes: try store.blobs.read(stored.manifestDigest, atMost: Manifest.bytesMax),
            mediaType: stored.manifest.mediaType)
        try await copy(stored, try await other.image(of: id), id)
        supply.caches?.note(id)
        return try await agreement.adopt(id, manifest, stored.summary, beside: own)
    }

    private func copy(_ stored: StoredImage, _ image: BaseImage, _ id: StageID) async throws {
        let layers = Array(zip(stored.manifest.layers, stored.config.diffIDs))
        _ = try await mapBounded(layers, atOnce: Self.layersAtOnce) { [self] layer, diffID in
            try await copy(layer, diffID, of: image, id.description)
        }
        try await push(stored.configDigest, stored.manifest.config.size, subject: id.description)
    }
}
