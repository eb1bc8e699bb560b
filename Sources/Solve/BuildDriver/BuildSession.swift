// One build from opened project to outcome: the same for `build`, `run` and `export`.
import BlobStore
import CommandSupport
import Digests
import DockerfileFrontend
import Executor
import Fetching
import FoundationEssentials
import Git
import ImageSpecFrontend
import Images
import MeshAccess
import NodeState
import Projects
import Publishing
import Reports
import Scheduling
import Settings
package import Solver
import Stages
import Tasks

package struct BuildSession {
    let opened: OpenedProject
    package let parts: NodeParts
    package let flags: BuildOptions
    /// Make every stage that is made a second time, and compare the files.
    var verifies = false

    /// Publications and pulls at once.
    private static let transfersMax = 8

    /// Uses the images of a build that succeeded; `supply` reads their layers.
    typealias Delivery = @Sendable ([ImageRecord], _ supply: LayerSupply) async throws -> Void

    /// What a build was asked for, read and not yet acted on.
    struct Reading: Sendable {
        let images: [ImageRequest]
        let table: ImageTable
        fileprivate let specs: ImageSpecs
        fileprivate let sets: [[PlannedImage]]
    }

    /// What the solver runs on.
    private struct Backend {
        let supply: LayerSupply
        let repo: any RejectingRepo
        let nodes: Coordinator.Nodes
        let isVerified: Bool
        /// Hears which nodes have a layer.
        var note: @Sendable ([BlobDigest: [Scheduler.NodeID]]) -> Void = { _ in }
    }

    package init(opened: OpenedProject, parts: NodeParts, flags: BuildOptions, verifies: Bool = false) {
        self.opened = opened
        self.parts = parts
        self.flags = flags
        self.verifies = verifies
    }

    /// Builds the images that `patterns` select and everything that they need.
    package func build(_ patterns: [String]) async throws -> BuildOutcome { try await build(patterns) { _, _ in } }

    func build(_ patterns: [String], delivering deliver: @escaping Delivery) async throws -> BuildOutcome {
        let reading = try read(patterns)
        try refuseDigestsOfLocalImages(reading.images.map(\.image))
        try reading.table.checkSecrets()
        try reading.table.checkNoCache()
        if !parts.isLocal { try waitOutOutages(of: parts.repository()) }
        parts.report(.planned(sets: reading.sets, limit: limit))
        for warning in reading.table.warnings + reading.specs.warnings { parts.report(.warning(warning)) }
        let mode: BuildRequest.Mode = flags.checkBuiltImages ? .check : .build
        let outcome = try await withBackend(reading, mode) { try await build(reading, mode, on: $0, deliver) }
        await parts.fillCaches()
        return outcome
    }

    /// Requests to the registry of a repo that is written to are retried until --publish-timeout.
    func waitOutOutages(of repository: RepositoryName) throws {
        RegistryImages(client: parts.client, repository: repository, store: parts.store)
            .waitOutOutages(upTo: try flags.publishPatience())
    }

    /// A dry run of the same machine on the same repos and nodes.
    func plan(_ patterns: [String], expandsAll: Bool) async throws -> (Reading, BuildOutcome) {
        let (reading, mode) = (try read(patterns), BuildRequest.Mode.plan(expandsAll: expandsAll))
        let outcome = try await withBackend(reading, mode) { backend in
            await (try coordinator(reading, mode, on: backend, durations: []) { _, _ in }).run()
        }
        return (reading, outcome)
    }

    private func read(_ patterns: [String]) throws -> Reading {
        let reading = try opened.changes.reading {
            let selection = try opened.project.select(patterns, finalOnly: flags.finalImagesOnly)
            let images = try opened.requests(selection.needed)
            let table = try parts.table(opened, images.map(\.image), noCache: flags.noCache)
            let source = try parts.source(opened, table)
            let sets = BuildPlan(opened.project, images, source).sets(selection.needed)
            // git needs one of the processors only: the other would be idle.
            for (number, request) in images.enumerated() where request.target.needs.isEmpty && !request.image.staged {
                guard opened.changes.isLooking else { break }
                source.nameAhead(image: number)
            }
            let specs = try ImageSpecs(of: images.map(\.image), project: opened.project.name)
            return Reading(images: images, table: table, specs: specs, sets: sets)
        }
        try opened.changes.settle()
        return reading
    }

    /// This host alone, or with the nodes of its mesh.
    private func withBackend(
        _ reading: Reading, _ mode: BuildRequest.Mode,
        _ body: @escaping @Sendable (Backend) async throws -> BuildOutcome
    ) async throws -> BuildOutcome {
        let client = try MeshClient.open(parts.flags.mesh, parts.logger) { [report = parts.report] in
            report(.warning($0))
        }
        if let client { return try await client.run { try await withMesh(client, reading.table, mode, body) } }
        let supply = try parts.supply(opened.project)
        let here = NodeArrival(
            id: BuildMachine.ownNode, name: "", capacity: .init(run: limit ?? Self.slots, transfer: Self.transfersMax),
            worker: Worker(runner: parts.runner(reading.table, supply)))
        return try await body(
            Backend(
                supply: supply, repo: try parts.repo(opened, supply), nodes: Coordinator.Nodes([here]),
                isVerified: verifies))
    }

    private func withMesh(
        _ client: MeshClient, _ table: ImageTable, _ mode: BuildRequest.Mode,
        _ body: @escaping @Sendable (Backend) async throws -> BuildOutcome
    ) async throws -> BuildOutcome {
        let mesh = MeshBuild(client, parts, parts.logger)
        let supply = try parts.supply(opened.project, elsewhere: mesh.layers)
        let nodes = try await mesh.join(
            Worker(runner: parts.runner(table, supply)), slots: limit ?? Self.slots, transfers: Self.transfersMax,
            supply, table, isDryRun: mode.isPlan)
        let ledger = parts.isLocal || mode.isPlan ? nil : try await mesh.ledger(of: parts.repository())
        let patience = try flags.publishPatience()
        let repo = MeshRepo(
            repo: try parts.repo(
                opened, supply, ledger: ledger.map { mesh.patient($0, limit: patience) },
                clockOffsets: mesh.clockOffsets, lockServers: mesh.lockServers),
            note: mesh.note)
        let backend = Backend(
            supply: supply, repo: repo, nodes: nodes, isVerified: verifies || client.settings.verifies, note: mesh.note)
        if parts.lockPlace.isMesh, mode == .build { try await mesh.requireLocks() }
        async let _: Void = mesh.look(at: mode == .build ? ledger : nil)
        return try await mesh.nodes.watched {
            let outcome = try await body(backend)
            if ledger != nil, mode == .build, outcome.failure == nil { await mesh.sweep(repo) }
            return outcome
        }
    }

    private func build(
        _ reading: Reading, _ mode: BuildRequest.Mode, on backend: Backend, _ deliver: @escaping Delivery
    ) async throws -> BuildOutcome {
        let learned = LearnedDurations(root: parts.store.root, project: opened.project.name, report: parts.report)
        let coordinator = try coordinator(reading, mode, on: backend, durations: learned.read(), deliver)
        parts.signals.call { coordinator.stop(.user) }
        var outcome = await coordinator.run()
        outcome.addIgnoredSourceHint(reading.table)
        if backend.isVerified, outcome.failure == nil {
            outcome.verification = await verify(coordinator, backend.supply, backend.note)
        }
        remember(outcome, reading.images)
        learned.add(outcome.durations)
        // A build that was stopped, or got by without them, may have met broken stages, too.
        _ = try await backend.repo.rejectBroken()
        return outcome
    }

    private func coordinator(
        _ reading: Reading, _ mode: BuildRequest.Mode, on backend: Backend, durations: [UInt8],
        _ deliver: @escaping Delivery
    ) throws -> Coordinator {
        let request = BuildRequest(
            targets: reading.images.map(\.target), mode: mode, tasksLimit: limit, keepsGoing: flags.keepGoing,
            runsAhead: backend.nodes.hasOthers, durations: durations,
            retries: mode.isPlan ? 0 : BuildRequest.retriesMax, repo: parts.repoName(opened.project),
            beganAt: Clock.milliseconds())
        let clock = ContinuousClock()
        let start = clock.now
        let frontend = SpecAppender(
            try parts.source(opened, reading.table, isDryRun: mode.isPlan), specs: reading.specs,
            configs: mode == .build ? .read { [supply = backend.supply] in try await supply.config(of: $0) } : .dryRun)
        let world = Coordinator.World(
            frontend: frontend, repo: backend.repo, nodes: backend.nodes,
            report: parts.report, now: { Scheduler.Moment(nanoseconds: start.duration(to: clock.now).nanoseconds) },
            deliver: { [supply = backend.supply] in try await deliver($0, supply) })
        return Coordinator(request, world: world, isVerified: backend.isVerified)
    }

    private func verify(
        _ coordinator: Coordinator, _ supply: LayerSupply,
        _ note: @escaping @Sendable ([BlobDigest: [Scheduler.NodeID]]) -> Void
    ) async -> Verification {
        let comparison = CopyComparison(store: parts.store, supply: supply, threads: parts.threads)
        let verifying = Task { [report = parts.report] in
            await coordinator.verify { copies in
                for copy in [copies.first, copies.second] { copy.layer.map { note([$0.diffID: [copy.node]]) } }
                return try await comparison.differences(of: copies, report: report)
            }
        }
        parts.signals.call { verifying.cancel() }
        return await verifying.value
    }

    /// A manifest digest exists in a registry only.
    private func refuseDigestsOfLocalImages(_ images: [DockerfileImage]) throws {
        guard parts.isLocal else { return }
        for image in images {
            for item in image.dependencies.flatMap(\.imports) where item.type == .imageDigest {
                throw UsageError(
                    "\(image.location): \(item.targetBuildArg) of image \(image.displayName) is an ImageDigest, which "
                        + "requires a registry: use --repo, or another type")
            }
        }
    }

    /// Stages at once: werf's limit, one with --no-parallel, as many as make sense without a limit.
    private var limit: Int? {
        guard flags.parallel else { return 1 }
        return flags.parallelTasksLimit > 0 ? flags.parallelTasksLimit : nil
    }

    private static var slots: Int { max(4, ProcessInfo.processInfo.activeProcessorCount * 2) }
}
