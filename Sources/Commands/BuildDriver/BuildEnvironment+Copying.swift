// Opens the repos of `weft stages copy`, which publishes without building.
import BlobStore
import CommandOptions
import CommandSupport
import Fetching
import Images
import LedgerRPC
import Ledgers
import NodeState
package import ProjectLoading
import Projects
package import Publishing

extension BuildEnvironment {
    package func stageCopier(_ opened: OpenedProject, _ options: BuildOptions) throws -> StageCopier {
        StageCopier(
            client: client, store: store, fetcher: try fetcher(opened.project), concurrency: options.slots,
            report: report)
    }

    /// Runs `body` with --repo as a build would publish to it: under its locks, and through the mesh's ledger if there
    /// is one.
    package func withRegistryRepo<Value: Sendable>(
        _ opened: OpenedProject, _ options: BuildOptions,
        _ body: @escaping @Sendable (RegistryRepo) async throws -> Value
    ) async throws -> Value {
        let patience = try options.publishPatience()
        let repository = try repos.repository()
        let fetcher = try fetcher(opened.project)
        RegistryImages(client: client, repository: repository, store: store).waitOutOutages(upTo: patience)
        @Sendable func run(_ repo: (any RejectingRepo)?) async throws -> Value {
            guard let repo = repo as? RegistryRepo else { throw UsageError("\(flags.repo) is not a registry's repo") }
            return try await body(repo)
        }
        let value = try await withMesh { connection in
            let mesh = MeshBuild(connection, self)
            defer { mesh.workers.end() }
            if repos.lockPlace.isMesh { try await mesh.requireLocks() }
            let ledger = try await mesh.ledger(of: repository).map { mesh.patient($0, limit: patience) }
            return try await run(
                try repos.repo(
                    opened, fetcher, listing: nil, readsSecondaries: false, ledger: ledger,
                    clockOffsets: mesh.clockOffsets, lockServers: mesh.lockServers))
        }
        if let value { return value }
        return try await run(try repos.repo(opened, fetcher, listing: nil, readsSecondaries: false))
    }
}
