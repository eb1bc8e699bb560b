// What a command does with the images of its build.
import BlobStore
import CommandSupport
import Digests
package import Fetching
package import Publishing
package import Reports
import Solver
package import Stages

/// Each closure is called again if it misses a layer and the build starts over.
package enum BuildDelivery: Sendable {
    /// A dry run.
    case nothing
    /// The images of a werf.yaml, which are in the repo.
    case stages(@Sendable ([ImageRecord], LayerFetcher, any RejectingRepo) async throws -> Void)
    /// The images of a build without a repo, one for each platform.
    case images(@Sendable ([FinishedImage], LayerFetcher) async throws -> Void)

    func destination(on backend: BuildBackend, store: Store) -> Coordinator.Destination {
        guard let repo = backend.repo else {
            let assembler = ImageAssembler(store: store, now: Clock.milliseconds)
            return .receiver(Receiver(assembler: assembler, backend: backend, delivery: self))
        }
        guard case .stages(let use) = self else { return .repo(repo) }
        return .repo(repo) { try await use($0, backend.fetcher, repo) }
    }
}

private struct Receiver: ImageReceiver {
    let assembler: ImageAssembler
    let backend: BuildBackend
    let delivery: BuildDelivery

    func assemble(_ order: AssemblyRequest) throws -> FinishedImage { try assembler.image(of: order) }

    func deliver(_ images: [FinishedImage]) async throws {
        for (layer, nodes) in images.flatMap(\.holders) { backend.noteHolders(nodes, layer) }
        if case .images(let use) = delivery { try await use(images, backend.fetcher) }
    }
}
