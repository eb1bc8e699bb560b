// Keeps a server's callers from reading each other's layers through a base image that only names them.
package import BlobStore
import Digests
import Images
package import Registry
package import Reports
package import Stages
import Tasks

/// Each layer of a base is downloaded once from each repository that names it. Whoever can read a manifest of that repository
/// can then read the layer there as well.
package struct BaseProofs: Sendable {
    private static let list = "repositories"

    private let store: Store
    private let lists: AccessLists
    private let flights = SingleFlight<BlobDigest>()

    package init(in store: Store) {
        self.store = store
        lists = AccessLists(in: store)
    }

    /// - Parameter registry: the client that has read the image's manifest, with the caller's credentials.
    package func require(
        _ image: BaseImage, through registry: RegistryClient, report: @escaping @Sendable (BuildEvent) -> Void
    )
        async throws
    {
        let blobs = BlobDownloader(store: store, registry: registry, caches: nil)
        let layers = Array(zip(image.manifest.layers, image.config.diffIDs))
        _ = try await mapBounded(layers, atOnce: ImageUnpacker.layersAtOnce) { layer, diffID in
            let proof = BlobDigest(of: Array("\(image.reference.repository) \(layer.digest) \(diffID)".utf8))
            try await flights.run(proof) {
                guard !lists.missing([proof], in: [Self.list]).isEmpty else { return }
                try await blobs.prove(layer, unpacksTo: diffID, of: image.reference, report: report)
                lists.add([proof], to: Self.list)
            }
        }
    }
}
