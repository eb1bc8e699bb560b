// Defines a repo from which stages are only read.
package import BlobStore
import Digests
package import Images
package import Registry
import Stages

/// A secondary repo is a registry's repository or the `:local` one. A build never writes to it.
package enum SecondaryRepo: Sendable {
    case registry(RegistryImages)
    case local(LocalImages)

    package init(_ repository: RepositoryName, client: RegistryClient, store: Store) {
        self = .registry(RegistryImages(client: client, repository: repository, store: store))
    }

    var name: String {
        switch self {
        case .registry(let images): images.repository.description
        case .local: ":local"
        }
    }

    func tags() async throws -> [String] {
        switch self {
        case .registry(let images): try await images.client.tagsOrNone(of: images.repository)
        case .local(let images): try images.tags()
        }
    }

    /// Nil when the stage is gone. Garbage collection leaves local tags without their layers, which is worth no warning.
    func summary(_ id: StageID) async throws -> StageSummary? {
        switch self {
        case .registry(let images): try await images.summary(id)
        case .local(let images): try images.labeledSummary(id)
        }
    }

    func image(of id: StageID) async throws -> BaseImage {
        switch self {
        case .registry(let images): try await images.image(of: id)
        case .local(let images): try await images.image(of: id)
        }
    }
}
