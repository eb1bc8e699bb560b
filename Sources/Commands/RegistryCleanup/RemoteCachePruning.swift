// Deletes the superseded and the least recently used manifests of the remote caches in one repository.
import Digests
package import Images
import Publishing
package import Registry
package import RemoteCaching
import Tasks

/// It takes no lock. What a build writes meanwhile has a new tag, and stays.
package struct RemoteCachePruning: Sendable {
    private static let requestsAtOnce = 10

    private let repository: RepositoryName
    private let client: RegistryClient

    package init(_ repository: RepositoryName, client: RegistryClient) {
        self.repository = repository
        self.client = client
    }

    /// - Parameter deleter: nil for a dry run.
    package func run(_ limits: RemoteCacheLimits, deleter: (any ManifestDeleter)?) async throws -> PrunePlan {
        let tags = try await client.tagsOrNone(of: repository).filter(RemoteCacheTag.matches)
        let items = try await mapBounded(tags, atOnce: Self.requestsAtOnce) { try await read($0) }
        let inventory = RemoteCacheInventory(items.compactMap(\.self))
        let plan = inventory.plan(limits)
        guard let deleter, !plan.deleted.isEmpty else { return plan }
        try await deleter.prepare(repository)
        var open = Array(plan.deleted.reversed())
        var kept = Set(plan.kept)
        var refusals = [String]()
        while case let next = inventory.guards.nextDeletions(among: open, keeping: kept), !next.isEmpty {
            let answers = try await mapBounded(next, atOnce: Self.requestsAtOnce) { digest -> String? in
                let id = Deletion.ID(repository: repository, digest: digest)
                do {
                    try await deleter.delete(Deletion(id: id, tags: inventory.tags[digest] ?? []))
                } catch  where PlanExecutor.isRejection(error) { return "\(error)" }
                return nil
            }
            kept.formUnion(zip(next, answers).filter { $1 != nil }.map(\.0))
            refusals += answers.compactMap(\.self)
            open.removeAll(where: Set(next).contains)
        }
        var outcome = plan.keeping(kept.union(open))
        outcome.refusals = refusals
        return outcome
    }

    private func read(_ tag: String) async throws -> RemoteCacheInventory.Item? {
        do {
            let fetched = try await client.manifest(.tag(tag), of: repository)
            let storage = RegistryStorage(repository, scope: "", client: client)
            return try await RemoteCacheInventory.Item(at: tag, fetched.digest, try? fetched.decoded(), in: storage)
        } catch let error as RegistryError where error.isNotFound || error.isBroken { return nil }
    }
}
