// Sets up the backend of a build: this host alone, or with the nodes of its mesh.
import BlobExchange
import CommandSupport
import Digests
import DockerfileFrontend
import Executor
import Fetching
import Images
import MeshAccess
import NodeState
import ProjectLoading
import Projects
import Publishing
import RemoteExecution
import Reports
import SSH
import Sandbox
import Scheduling
import Settings
import Solver
import Stages

extension BuildSession {
    /// Publications and pulls at once.
    private static let transfersMax = 8
    /// The same with a mesh and a registry. Nodes compress and upload, so a publication mostly waits for round trips, and
    /// eight would limit the build to about ten images a second.
    private static let meshTransfersMax = 32

    func withBackend(
        _ reading: Reading, _ mode: BuildRequest.Mode,
        _ body: @escaping @Sendable (BuildBackend) async throws -> BuildOutcome
    ) async throws -> BuildOutcome {
        let listing = try environment.repos.earlyListing(for: opened.project)
        async let _: Void? = listing?.request()
        if let outcome = try await environment.withMesh({ try await withMesh($0, listing, reading, mode, body) }) {
            return outcome
        }
        if mode == .build { try environment.requireLocalExecution() }
        let caches = try BuildCaches(
            flags, try environment.fetcher(opened.project), reading.sources.inputs, mesh: nil, environment)
        let fetcher = caches.fetcher
        let repo = try environment.repos.repo(opened, fetcher, listing: listing, readsSecondaries: !flags.onlyChecks)
        let worker = environment.sharing(Worker(runner: caches.runner), on: "") { layer, _ in
            try await fetcher.bring([layer]) { _ in }
        }
        let here = NodeArrival(
            id: BuildMachine.ownNode, name: "", capacity: .init(run: flags.slots, transfer: Self.transfersMax),
            worker: worker, platforms: HostPlatforms.detect())
        let queries = StapelQueries(of: self, mode, caches)
        return try await body(
            BuildBackend(
                caches: caches, repo: repo, nodes: Coordinator.Nodes([here]),
                importChecksums: try queries.importChecksums(in: repo),
                patchChecker: queries.patchChecker(), isVerified: verifies, isPromotion: flags.isPromotion))
    }

    private func withMesh(
        _ connection: MeshConnection, _ listing: EarlyListing?, _ reading: Reading, _ mode: BuildRequest.Mode,
        _ body: @escaping @Sendable (BuildBackend) async throws -> BuildOutcome
    ) async throws -> BuildOutcome {
        let mesh = MeshBuild(connection, environment)
        let client = connection.client
        let inputs = reading.sources.inputs
        defer { mesh.workers.end() }
        let durations = mode == .build ? MeshDurations(connection, self, for: mesh.tenant) : nil
        async let books = durations?.read()
        let peers = try environment.fetcher(opened.project, elsewhere: mesh.layers, uploads: mesh.uploads)
        let caches = try BuildCaches(flags, peers, inputs, mesh: mesh, environment)
        let fetcher = caches.fetcher
        let nodes = try mesh.join(
            Worker(runner: caches.runner), slots: flags.slots,
            transfers: environment.repos.isLocal ? Self.transfersMax : Self.meshTransfersMax,
            caches, inputs, hasStapel: reading.sources.hasStapel, isDryRun: mode.isPlan)
        let ledger =
            environment.repos.isLocal || mode.isPlan ? nil : try await mesh.ledger(of: environment.repos.repository())
        let patience = try flags.publishPatience()
        let repo = try environment.repos.repo(
            opened, fetcher, listing: listing, readsSecondaries: !flags.onlyChecks,
            ledger: ledger.map { mesh.patient($0, limit: patience) },
            clockOffsets: mesh.clockOffsets, lockServers: mesh.lockServers
        ).map { MeshRepo(repo: $0, note: mesh.note, ledger: ledger, summaries: try ledger.map(mesh.summaries)) }
        let hashing = mesh.askingNodes(fetcher, inputs) { try await $0.checksum(of: $1, in: $2, providing: $3) }
        let checking = mesh.askingNodes(fetcher, inputs, mayProvide: mode == .build) {
            try await $0.firstConflict(of: $1, in: $2, providing: $3)
        }
        let queries = StapelQueries(of: self, mode, caches)
        let backend = BuildBackend(
            caches: caches, repo: repo, nodes: nodes,
            importChecksums: try queries.importChecksums(in: repo, remote: hashing),
            patchChecker: queries.patchChecker(remote: checking),
            isVerified: verifies || client.settings.verifies, isPromotion: flags.isPromotion, note: mesh.note,
            noteHolders: { mesh.layers.note($0, have: $1) }, cachePaths: client.settings.cachePaths,
            defaultAgent: defaultAgent(beside: nodes), meshDurations: await books ?? MeshBooks(),
            explainer: MissExplainer(connection, mesh, self, reading))
        if environment.repos.lockPlace.isMesh, mode == .build || flags.isPromotion { try await mesh.requireLocks() }
        async let _: Void = mesh.reportOutages()
        async let _: Void = mesh.look(at: mode == .build ? ledger : nil)
        let recording = mode == .build ? BuildRecording(mesh, opened, reading.images.map(\.target)) : nil
        let outcome = try await mesh.run(recording, sharing: repo?.summaries, durations) { try await body(backend) }
        if let repo, ledger != nil, mode == .build, outcome.failure == nil { await mesh.sweep(repo) }
        await backend.explainer?.finish()
        return outcome
    }

    /// The keys of `--ssh-key` replace the default agent, and are named.
    private func defaultAgent(beside nodes: Coordinator.Nodes) -> DefaultAgentUse {
        if opened.sshAgents?.hasKeys == true || environment.entitlements.contains(.ssh) { return .anyHost }
        return nodes.expectsOthers ? .withheld : .client
    }
}
