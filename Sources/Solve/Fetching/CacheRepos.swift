// Repos near this host that may have a blob: asked before the registry that it is of, and given later what they lack.
package import Digests
package import Images
package import Registry
package import Reports
import Synchronization

/// werf's cache repos. They are asked for blobs alone, whose digests are checked: what a tag names is the repo's to say. One
/// that fails costs a warning, and is left alone for the rest of the build.
package final class CacheRepos: Sendable {
    private struct State {
        var resting: Set<RepositoryName> = []
        var stages: Set<StageID> = []
        var made: Set<BlobDigest> = []
        var served: Set<BlobDigest> = []
    }

    /// Impatient: whoever waits long for a cache would have had the blob from the registry.
    package let client: RegistryClient
    private let repositories: [RepositoryName]
    package let report: @Sendable (BuildEvent) -> Void
    private let state = Mutex(State())

    package init(
        _ repositories: [RepositoryName], client: RegistryClient, report: @escaping @Sendable (BuildEvent) -> Void
    ) {
        self.repositories = repositories
        self.client = client
        self.report = report
    }

    /// Those that did not fail yet.
    package var answering: [RepositoryName] {
        let resting = state.withLock { $0.resting }
        return repositories.filter { !resting.contains($0) }
    }

    package func rest(_ repository: RepositoryName, after error: any Error) {
        guard state.withLock({ $0.resting.insert(repository).inserted }) else { return }
        report(.warning("the cache repo \(repository) is skipped for the rest of this build: \(error)"))
    }

    /// Gives the blob's bytes from `offset` on to `sink`, and starts it anew where a repo gave it up midway. False when no
    /// repo has the whole.
    func fetch(
        _ blob: Descriptor, from offset: () -> Int64, restart: () throws -> Void, into sink: ([UInt8]) throws -> Void
    ) async throws -> Bool {
        for repository in answering {
            let start = offset()
            do {
                try await client.fetchBlob(
                    blob.digest, size: blob.size, of: repository, from: start, restart: restart, into: sink)
                state.withLock { _ = $0.served.insert(blob.digest) }
                return true
            } catch let error as RegistryError {
                if offset() != start { try restart() }
                // That it lacks a blob is no failure of a cache.
                if error.status != 404 { rest(repository, after: error) }
            }
        }
        return false
    }

    func haveServed(_ blobs: [BlobDigest]) -> Bool { state.withLock { $0.served.isSuperset(of: blobs) } }

    // MARK: What it is given

    /// This build made the stage, or fetched layers of it: the caches are to have it, too.
    ///
    /// - Parameter blobs: of its layers, those that this build made. They need not be here.
    package func note(_ stage: StageID, made blobs: [BlobDigest] = []) {
        state.withLock { state in
            state.stages.insert(stage)
            state.made.formUnion(blobs)
        }
    }

    package func isMade(_ blob: BlobDigest) -> Bool { state.withLock { $0.made.contains(blob) } }

    /// What was noted; none of it is given a second time.
    package func takeStages() -> [StageID] {
        state.withLock { state in
            defer { state.stages = [] }
            return state.stages.sorted()
        }
    }
}
