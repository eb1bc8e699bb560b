// The workers, caches and repo that the solver of one build uses.
import CommandSupport
import Digests
import Executor
import Fetching
import Images
import Publishing
import Reports
import Sandbox
import Scheduling
import Solver
import Stages

struct BuildBackend {
    let caches: BuildCaches
    /// Nil in a build by Docker's rules.
    let repo: (any RejectingRepo)?
    var nodes: Coordinator.Nodes
    let importChecksums: any ImportChecksums
    let patchChecker: PatchChecker
    let isVerified: Bool
    /// As in `BuildOptions`.
    let isPromotion: Bool
    /// Records which nodes have a layer.
    var note: @Sendable ([BlobDigest: [Scheduler.NodeID]]) -> Void = { _ in }
    /// Records the same by the names of nodes.
    var noteHolders: @Sendable ([String], BlobDigest) -> Void = { _, _ in }
    /// `work.cachePaths` of the client's config.
    var cachePaths: [String] = []
    var defaultAgent = DefaultAgentUse.anyHost
    var meshDurations = MeshBooks()
    /// Nil without a mesh.
    var explainer: MissExplainer?

    var fetcher: LayerFetcher { caches.fetcher }

    /// `BUILDPLATFORM`: the client's if a host that shares the work runs that natively, or else that of most such hosts.
    var buildPlatform: Platform {
        let own = HostPlatforms.host
        let hosts = nodes.first.filter(\.capacity.sharesWork).map(\.assumedPlatforms)
        guard !hosts.contains(where: { $0.mode(for: own) == .native }) else { return own }
        let counts = Dictionary(grouping: hosts, by: \.host).mapValues(\.count)
        return counts.min { ($1.value, $0.key) < ($0.value, $1.key) }?.key ?? own
    }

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
        request.isPromotion = isPromotion
        request.workerWait = nodes.workerWait
        request.meshDurations = meshDurations
    }
}

extension NodeArrival {
    var assumedPlatforms: PlatformSupport { platforms ?? PlatformSupport(host: HostPlatforms.host) }
}
