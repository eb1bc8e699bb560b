// What a build runs on: this host alone, or with the nodes of its mesh.
import BlobExchange
import CommandSupport
import Digests
import DockerfileFrontend
import Executor
import Fetching
import Images
import MeshAccess
import NodeState
import Projects
import Publishing
import RemoteExecution
import Reports
import Sandbox
import Scheduling
import Settings
import Solver
import Stages

/// What the solver runs on.
struct BuildBackend {
    let caches: BuildCaches
    /// Nil in a build by Docker's rules.
    let repo: (any RejectingRepo)?
    var nodes: Coordinator.Nodes
    let importChecksums: any ImportChecksums
    let patchChecker: PatchChecker
    let isVerified: Bool
    /// Hears which nodes have a layer.
    var note: @Sendable ([BlobDigest: [Scheduler.NodeID]]) -> Void = { _ in }
    /// The same by the names of nodes.
    var noteHolders: @Sendable ([String], BlobDigest) -> Void = { _, _ in }
    /// `work.cachePaths` of the client's config.
    var cachePaths: [String] = []
    /// As `BuildRequest.chainsSteps`.
    var chainsSteps = true
    var meshDurations: [[UInt8]] = []
    /// Nil without a mesh.
    var explainer: MissExplainer?

    var fetcher: LayerFetcher { caches.fetcher }

    /// Builds each stage a second time, and compares the files.
    func verify(_ coordinator: Coordinator, in environment: BuildEnvironment) async -> Verification {
        let comparison = CopyComparison(store: environment.store, fetcher: fetcher, threads: environment.threads)
        let verifying = Task { [note, report = environment.report] in
            await coordinator.verify { copies in
                for copy in [copies.first, copies.second] { copy.layer.map { note([$0.diffID: [copy.node]]) } }
                return try await comparison.differences(of: copies, report: report)
            }
        }
        environment.signals.call { verifying.cancel() }
        return await verifying.value
    }

    func run(_ coordinator: Coordinator, _ mode: BuildRequest.Mode) async -> BuildOutcome {
        let outcome = await coordinator.run()
        return mode == .check ? outcome : await explainer?.explaining(outcome, isPlan: mode.isPlan) ?? outcome
    }

    func complete(_ world: inout Coordinator.World) {
        caches.complete(&world)
        if let explainer { world.willBuild = explainer.willBuild }
    }

    /// Adds what the request must know of the mesh.
    func complete(_ request: inout BuildRequest) {
        request.id = .random()
        request.workerWait = nodes.workerWait
        request.chainsSteps = chainsSteps
        request.meshDurations = meshDurations
    }
}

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
        let caches = BuildCaches(
            flags, try environment.fetcher(opened.project), reading.sources.inputs, mesh: nil, environment)
        let (fetcher, runner) = (caches.fetcher, caches.runner)
        let repo = try environment.repos.repo(opened, fetcher, listing: listing)
        let worker = environment.sharing(Worker(runner: runner), on: "") { layer, _ in
            try await fetcher.bring([layer]) { _ in }
        }
        let here = NodeArrival(
            id: BuildMachine.ownNode, name: "", capacity: .init(run: flags.slots, transfer: Self.transfersMax),
            worker: worker, platforms: HostPlatforms.detect())
        return try await body(
            BuildBackend(
                caches: caches, repo: repo, nodes: Coordinator.Nodes([here]),
                importChecksums: try importChecksums(mode, repo, fetcher, runner),
                patchChecker: patchChecker(mode, fetcher, runner), isVerified: verifies))
    }

    private func withMesh(
        _ connection: MeshConnection, _ listing: EarlyListing?, _ reading: Reading, _ mode: BuildRequest.Mode,
        _ body: @escaping @Sendable (BuildBackend) async throws -> BuildOutcome
    ) async throws -> BuildOutcome {
        let (mesh, client, inputs) = (MeshBuild(connection, environment), connection.client, reading.sources.inputs)
        defer { mesh.workers.end() }
        let durations = mode == .build ? MeshDurations(connection, self, for: mesh.tenant) : nil
        async let books = durations?.read()
        let peers = try environment.fetcher(opened.project, elsewhere: mesh.layers, uploads: mesh.uploads)
        let caches = BuildCaches(flags, peers, inputs, mesh: mesh, environment)
        let (fetcher, runner) = (caches.fetcher, caches.runner)
        let nodes = try mesh.join(
            Worker(runner: runner), slots: flags.slots,
            transfers: environment.repos.isLocal ? Self.transfersMax : Self.meshTransfersMax,
            caches, inputs, hasStapel: reading.sources.hasStapel, isDryRun: mode.isPlan)
        // An agent that happens to be there must not fail a step that older nodes run without one.
        let workers = nodes.first.map(\.capacity).filter(\.sharesWork)
        if !workers.isEmpty, workers.allSatisfy({ $0.versions.upperBound < ProtocolVersion.sshAgents }) {
            for warning in reading.sources.dockerfiles.withholdSSHAgents() { environment.report(.warning(warning)) }
        }
        let ledger =
            environment.repos.isLocal || mode.isPlan ? nil : try await mesh.ledger(of: environment.repos.repository())
        let patience = try flags.publishPatience()
        let repo = try environment.repos.repo(
            opened, fetcher, listing: listing, ledger: ledger.map { mesh.patient($0, limit: patience) },
            clockOffsets: mesh.clockOffsets, lockServers: mesh.lockServers
        ).map { MeshRepo(repo: $0, note: mesh.note, ledger: ledger, summaries: try ledger.map(mesh.summaries)) }
        let hashing = mesh.askingNodes(fetcher, inputs) { try await $0.checksum(of: $1, in: $2, providing: $3) }
        let checking = mesh.askingNodes(fetcher, inputs, mayProvide: mode == .build) {
            try await $0.firstConflict(of: $1, in: $2, providing: $3)
        }
        let backend = BuildBackend(
            caches: caches, repo: repo, nodes: nodes,
            importChecksums: try importChecksums(mode, repo, fetcher, runner, remote: hashing),
            patchChecker: patchChecker(mode, fetcher, runner, remote: checking),
            isVerified: verifies || client.settings.verifies, note: mesh.note,
            noteHolders: { mesh.layers.note($0, have: $1) }, cachePaths: client.settings.cachePaths,
            chainsSteps: environment.siblings == nil || !mesh.nodes.hasOlderNodes, meshDurations: await books ?? [],
            explainer: MissExplainer(connection, mesh, self, reading))
        if environment.repos.lockPlace.isMesh, mode == .build { try await mesh.requireLocks() }
        async let _: Void = mesh.reportOutages()
        async let _: Void = mesh.look(at: mode == .build ? ledger : nil)
        let recording = mode == .build ? BuildRecording(mesh, opened, reading.images.map(\.target)) : nil
        let outcome = try await mesh.run(recording, sharing: repo?.summaries, durations) { try await body(backend) }
        if let repo, ledger != nil, mode == .build, outcome.failure == nil { await mesh.sweep(repo) }
        await backend.explainer?.finish()
        return outcome
    }
}
