// What a build runs on: this host alone, or with the nodes of its mesh.
import CommandSupport
import Digests
import DockerfileFrontend
import Executor
import Fetching
import FoundationEssentials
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

extension BuildSession {
    /// Publications and pulls at once.
    private static let transfersMax = 8
    /// The same with a mesh and a registry. Nodes compress and upload, so a publication mostly waits for round trips, and
    /// eight would limit the build to about ten images a second.
    private static let meshTransfersMax = 32

    private static var slots: Int {
        max(4, min(ProcessInfo.processInfo.activeProcessorCount, CgroupLimits.own.cores ?? .max) * 2)
    }

    /// What the solver runs on.
    struct Backend {
        let supply: LayerSupply
        let repo: any RejectingRepo
        var nodes: Coordinator.Nodes
        let importChecksums: any ImportChecksums
        let patchChecker: PatchChecker
        let isVerified: Bool
        /// Hears which nodes have a layer.
        var note: @Sendable ([BlobDigest: [Scheduler.NodeID]]) -> Void = { _ in }
        /// `work.cachePaths` of the client's config.
        var cachePaths: [String] = []
    }

    func withBackend(
        _ reading: Reading, _ mode: BuildRequest.Mode,
        _ body: @escaping @Sendable (Backend) async throws -> BuildOutcome
    ) async throws -> BuildOutcome {
        let client = try parts.openMesh()
        if let client { return try await client.run { try await withMesh(client, reading, mode, body) } }
        if mode == .build { try parts.requireLocalExecution() }
        let supply = try parts.supply(opened.project)
        let (runner, repo) = (parts.runner(reading.sources.inputs, supply), try parts.repo(opened, supply))
        let here = NodeArrival(
            id: BuildMachine.ownNode, name: "", capacity: .init(run: limit ?? Self.slots, transfer: Self.transfersMax),
            worker: Worker(runner: runner), platforms: HostPlatforms.detect())
        return try await body(
            Backend(
                supply: supply, repo: repo, nodes: Coordinator.Nodes([here]),
                importChecksums: try importChecksums(mode, repo, supply, runner),
                patchChecker: patchChecker(mode, supply, runner), isVerified: verifies))
    }

    private func withMesh(
        _ client: MeshClient, _ reading: Reading, _ mode: BuildRequest.Mode,
        _ body: @escaping @Sendable (Backend) async throws -> BuildOutcome
    ) async throws -> BuildOutcome {
        let (mesh, inputs) = (MeshBuild(client, parts, parts.logger), reading.sources.inputs)
        defer { mesh.nodes.end() }
        let supply = try parts.supply(opened.project, elsewhere: mesh.layers, uploads: mesh.uploads)
        let runner = parts.runner(inputs, supply)
        let nodes = try await mesh.join(
            Worker(runner: runner), slots: limit ?? Self.slots,
            transfers: parts.isLocal ? Self.transfersMax : Self.meshTransfersMax,
            supply, inputs, hasStapel: reading.sources.hasStapel, isDryRun: mode.isPlan)
        // An agent that happens to be there must not fail a step that older nodes run without one.
        let workers = nodes.first.map(\.capacity).filter(\.sharesWork)
        if !workers.isEmpty, workers.allSatisfy({ $0.versions.upperBound < ProtocolVersion.sshAgents }) {
            for warning in reading.sources.dockerfiles.withholdSSHAgents() { parts.report(.warning(warning)) }
        }
        let ledger = parts.isLocal || mode.isPlan ? nil : try await mesh.ledger(of: parts.repository())
        let patience = try flags.publishPatience()
        let repo = MeshRepo(
            repo: try parts.repo(
                opened, supply, ledger: ledger.map { mesh.patient($0, limit: patience) },
                clockOffsets: mesh.clockOffsets, lockServers: mesh.lockServers),
            note: mesh.note, summaries: try ledger.map(mesh.summaries))
        let hashing = mesh.askingNodes(supply, inputs) { try await $0.checksum(of: $1, in: $2, providing: $3) }
        let checking = mesh.askingNodes(supply, inputs, mayProvide: mode == .build) {
            try await $0.firstConflict(of: $1, in: $2, providing: $3)
        }
        let backend = Backend(
            supply: supply, repo: repo, nodes: nodes,
            importChecksums: try importChecksums(mode, repo, supply, runner, remote: hashing),
            patchChecker: patchChecker(mode, supply, runner, remote: checking),
            isVerified: verifies || client.settings.verifies, note: mesh.note,
            cachePaths: client.settings.cachePaths)
        if parts.lockPlace.isMesh, mode == .build { try await mesh.requireLocks() }
        async let _: Void = mesh.reportOutages()
        async let _: Void = mesh.look(at: mode == .build ? ledger : nil)
        return try await mesh.nodes.watched {
            let outcome =
                if mode == .build, let recording = BuildRecording(mesh, opened, reading.images.map(\.target)) {
                    try await recording.run { try await body(backend) }
                } else {
                    try await body(backend)
                }
            if !parts.signals.isStopped { await repo.summaries?.share() }
            if ledger != nil, mode == .build, outcome.failure == nil { await mesh.sweep(repo) }
            return outcome
        }
    }
}
