// Copies stages from secondary repos, with their layers and under the same tags.
import BlobStore
package import Digests
package import Fetching
import Images
import Ledgers
import Registry
import Reports
package import Solver
package import Stages
import Tasks

extension RegistryRepo: AdoptingRepo {
    package var broken: BrokenStages { fetcher.broken }

    package func inspect(_ id: StageID, in repo: Int) async throws -> PublishedStage? {
        try await registry.images.summaryIfUsable(id)?.published(id, repo: place.name, isRemote: true, added: nil)
    }

    /// A local stage gets its manifest when it is copied: until then it has no manifest digest.
    package func inspect(_ id: StageID, of other: SecondaryRepo) async throws -> PublishedStage? {
        let isRemote = if case .registry = other { true } else { false }
        return try await other.summary(id)?.published(id, repo: place.name, isRemote: isRemote, added: nil)
    }

    package func adopt(
        _ id: StageID, from other: SecondaryRepo, selection: Selection, isAncestor: @escaping AncestryCheck,
        beside own: Set<String>
    ) async throws -> PublishedStage? {
        noteUnknownBuilders()
        let copied =
            switch other {
            case .registry(let images): try await copy(id, from: images)
            case .local(let images): try await copy(id, from: images)
            }
        guard let image = try await copied?.withLayer(in: place.repository, place.client, place.store) else {
            return nil
        }
        try await place.client.push(image.config, to: place.repository)
        let manifest = image.document
        let summary = try image.keep(in: place.store).summary
        let adoption = Adoption(id: id, summary: summary, selection: selection, isAncestor: isAncestor, listed: own)
        guard let stage = try await agreement.adopt(adoption, manifest) else { return nil }
        fetcher.caches?.note(id)
        await warnOfVariants(of: id, selection, isAncestor, title: nil)
        return stage
    }

    /// Copies the layers.
    private func copy(_ id: StageID, from other: RegistryImages) async throws -> PushedImage? {
        let image = try await other.image(of: id)
        let pusher = registry.pusher(for: id.description)
        let layers = image.layers.filter { $0.repository != place.repository }
        _ = try await mapBounded(layers, atOnce: Self.layersAtOnce) { try await pusher.push($0) }
        return try PushedImage(image.manifest, digest: image.manifestDigest, in: place.store)
    }

    /// Layers are compressed, which changes the manifest; the config, and so the image ID, stay.
    private func copy(_ id: StageID, from other: LocalImages) async throws -> PushedImage? {
        guard try other.summary(id) != nil else { return nil }
        let image = try await other.image(of: id)
        let pusher = registry.pusher(for: id.description)
        let layers = try await mapBounded(pusher.blobs.layers(ofStage: image), atOnce: Self.layersAtOnce) {
            try await pusher.push($0).descriptor
        }
        return PushedImage(try PushedImage.config(of: image.manifest, in: place.store), layers: layers)
    }
}
