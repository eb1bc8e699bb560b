// Deletes the superseded and the least recently used manifests of the remote caches in one repository.
import Digests
package import Images
import Publishing
package import Registry
package import RemoteCaching
import Tasks

/// It takes no lock. What a build writes meanwhile has a new tag and stays, and a lost entry is a cache miss.
package struct CachePruning: Sendable {
    private static let requestsAtOnce = 10

    private let repository: RepositoryName
    private let client: RegistryClient

    package init(_ repository: RepositoryName, client: RegistryClient) {
        (self.repository, self.client) = (repository, client)
    }

    /// - Parameter deleter: nil for a dry run.
    package func run(_ limits: CacheLimits, deleter: (any ManifestDeleter)?) async throws -> PrunePlan {
        let tags = try await client.tagsOrNone(of: repository).filter(CacheTag.matches)
        var entries: [BlobDigest: (entry: PrunePlan.Entry, tags: [String])] = [:]
        for case (let tag, let entry?) in zip(
            tags, try await mapBounded(tags, atOnce: Self.requestsAtOnce) { try await read($0) })
        {
            entries[entry.manifest, default: (entry, [])].tags.append(tag)
        }
        let obsolete = await RegistryStorage(repository, scope: "", client: client).obsoleteTags(among: tags)
        // A marker keeps its manifest: a gap in the markers' numbers would hide later refreshes from nodes.
        for (digest, found) in entries { entries[digest]?.entry.isObsolete = found.tags.allSatisfy(obsolete.contains) }
        let plan = PrunePlan(entries.values.map(\.entry), limits)
        guard let deleter, !plan.deleted.isEmpty else { return plan }
        let deletions = plan.deleted.reversed().map {
            Deletion(id: Deletion.ID(repository: repository, digest: $0), tags: entries[$0]?.tags ?? [])
        }
        try await deleter.prepare(repository)
        let refusals = try await mapBounded(deletions, atOnce: Self.requestsAtOnce) { deletion -> String? in
            do { try await deleter.delete(deletion) } catch  where PlanExecutor.isRejection(error) { return "\(error)" }
            return nil
        }
        let protected = Set(zip(deletions, refusals).filter { $1 != nil }.map(\.0.digest))
        var outcome = PrunePlan(entries.values.map(\.entry), limits, protected: protected)
        outcome.refusals = refusals.compactMap(\.self)
        return outcome
    }

    private func read(_ tag: String) async throws -> PrunePlan.Entry? {
        do {
            let fetched = try await client.manifest(.tag(tag), of: repository)
            return PrunePlan.Entry(fetched.digest, try? fetched.decoded())
        } catch let error as RegistryError where error.isNotFound || error.isBroken { return nil }
    }
}
