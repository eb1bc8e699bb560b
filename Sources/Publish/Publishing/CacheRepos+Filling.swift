// Copies stages to the cache repos that lack them: their blobs, and the manifest under the stage's own tag.
package import BlobStore
import Digests
package import Fetching
import Images
import Registry
import Reports
import Stages
import Tasks

extension CacheRepos {
    /// Stages that are copied at once.
    private static var stagesAtOnce: Int { 4 }

    /// Brings what this build made or fetched to the repos that lack it, as far as that can be done. Only what it made is
    /// fetched for that: another layer that is not on this disk is left out, and so is the manifest then.
    package func fill(from images: RegistryImages, _ store: Store) async {
        let stages = takeStages()
        guard !stages.isEmpty, !answering.isEmpty else { return }
        let fetcher = LayerFetcher(store: store, registry: images.client, published: images)
        _ = try? await mapBounded(stages, atOnce: Self.stagesAtOnce) { [self] id in
            guard let image = try? await images.image(of: id) else { return }
            for repository in answering {
                do {
                    try await copy(id, image, to: repository, store, fetcher)
                } catch is StoreError, is CancellationError {
                    // A blob was cleaned away, perhaps: the next build that needs it fetches it, and brings it then.
                    continue
                } catch { rest(repository, after: error) }
            }
        }
    }

    private func copy(
        _ id: StageID, _ image: BaseImage, to repository: RepositoryName, _ store: Store, _ fetcher: LayerFetcher
    ) async throws {
        // Whatever a tag holds there, it is not overwritten: blobs are found without it.
        guard try await !hasTag(id, repository) else { return }
        var isWhole = true
        for blob in image.manifest.layers + [image.manifest.config] {
            var isHere = try store.blobs.verifiedSize(blob.digest, inProcess: true) == blob.size
            if !isHere, isMade(blob.digest) {
                if try await client.blobExists(blob.digest, of: repository) { continue }
                // That the repo does not give it is no fault of the cache.
                isHere = (try? await fetcher.blobs.fetch(blob, of: image.reference, report: report)) != nil
            }
            guard isHere else {
                isWhole = false
                continue
            }
            let file = try OwnedBlob(store.blobs.open(blob.digest))
            let transfer = Transfer(.push, subject: id.description, blob: blob.digest)
            try await client.pushBlob(
                blob.digest, size: blob.size, to: repository,
                progress: { [report] in report(.transferred(transfer, byteCount: $0, total: blob.size)) },
                source: { offset, count in try file.read(offset, count) })
        }
        // A manifest without layers has nothing for a cache, and some registries reject it.
        guard isWhole, !image.manifest.layers.isEmpty else { return }
        let bytes = try store.blobs.read(image.manifestDigest, atMost: Manifest.bytesMax)
        let document = EncodedDocument(bytes: bytes, mediaType: image.manifest.mediaType)
        do {
            try await client.putImage(document, at: .tag(id.description), of: repository)
        } catch let error as RegistryError where error.existingManifest != nil {
            // Another build was faster, and the tag is immutable.
        }
    }

    private func hasTag(_ id: StageID, _ repository: RepositoryName) async throws -> Bool {
        do {
            _ = try await client.manifestDigest(.tag(id.description), of: repository)
            return true
        } catch let error as RegistryError where error.status == 404 || error.isNotFound { return false }
    }
}
