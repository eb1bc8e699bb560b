// Requests a build's first listing of its repo while the client connects to the mesh.
package import Images
package import Registry
import Synchronization
import Tasks

/// The early listing is handed out only once, so every later listing is a new one.
package final class EarlyListing: Sendable {
    private let client: RegistryClient
    private let repository: RepositoryName
    private let result = SharedAnswer<Result<TagPages, any Error>>()
    private let isTaken = Atomic(false)

    package init(client: RegistryClient, repository: RepositoryName) {
        self.client = client
        self.repository = repository
    }

    /// Must be called once: `take` waits for it.
    package func request() async {
        do { result.give(.success(try await client.tagPages(of: repository))) } catch { result.give(.failure(error)) }
    }

    /// Nil from the second call on, which needs a newer listing.
    func take() async throws -> TagPages? {
        isTaken.exchange(true, ordering: .relaxed) ? nil : try await result.value().get()
    }
}
