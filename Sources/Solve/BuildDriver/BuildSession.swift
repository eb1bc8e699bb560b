// One build from opened project to outcome: the same for `build`, `run` and `export`.
import BlobStore
import CommandSupport
import Digests
import DockerfileFrontend
import Executor
package import Fetching
import FoundationEssentials
import Git
import Images
import Mesh
import MeshAccess
import Peering
import Projects
import Publishing
import Reports
import Scheduling
import Settings
package import Solver
import Stages

package struct BuildSession {
    let opened: OpenedProject
    package let parts: NodeParts
    package let flags: BuildOptions
    /// Make every stage that is made a second time, and compare the files.
    var verifies = false
    /// Stages that turned out to be of no use since the last build: the next one marks them before it begins.
    var broken = BrokenStages()

    package init(
        opened: OpenedProject, parts: NodeParts, flags: BuildOptions, verifies: Bool = false,
        broken: BrokenStages = BrokenStages()
    ) {
        self.opened = opened
        self.parts = parts
        self.flags = flags
        self.verifies = verifies
        self.broken = broken
    }

    /// Publications and pulls at once.
    private static let transfersMax = 8
    /// Builds after one that met a broken stage, as in werf (Publishing.md#broken-stages).
    static let retriesMax = 3
    static let again = BuildEvent.warning("retrying the build without the rejected or lost stages")

    /// What a build was asked for, read and not yet acted on.
    package struct Reading: Sendable {
        fileprivate let images: [ImageRequest]
        fileprivate let table: ImageTable
        fileprivate let sets: [[PlannedImage]]
    }

    /// Builds the images that `patterns` select and everything that they need.
    package func build(_ patterns: [String]) async throws -> BuildOutcome { try await build(plan(patterns)) }

    package func plan(_ patterns: [String]) throws -> Reading {
        let reading = try opened.changes.reading { try read(patterns) }
        try opened.changes.settle()
        parts.report(.planned(sets: reading.sets, limit: limit))
        for warning in reading.table.warnings { parts.report(.warning(warning)) }
        return reading
    }

    package func build(_ reading: Reading) async throws -> BuildOutcome {
        let outcome = try await outcome(of: reading)
        await parts.fillCaches()
        return outcome
    }

    private func outcome(of reading: Reading) async throws -> BuildOutcome {
        let client = try MeshClient.open(parts.flags.mesh, parts.logger) { [report = parts.report] in
            report(.warning($0))
        }
        guard let client else { return try await attempts(reading, nil) }
        return try await client.run { try await attempts(reading, client) }
    }

    /// - Parameter client: nil where this host builds alone.
    private func attempts(_ reading: Reading, _ client: MeshClient?) async throws -> BuildOutcome {
        for _ in 0..<Self.retriesMax {
            let (outcome, isWorthAnother) = try await attempt(reading.images, reading.table, client)
            guard outcome.failure != nil, isWorthAnother, !parts.signals.isStopped else { return outcome }
            parts.report(Self.again)
        }
        return try await attempt(reading.images, reading.table, client).outcome
    }

    private func read(_ patterns: [String]) throws -> Reading {
        let selection = try opened.project.select(patterns, finalOnly: flags.finalImagesOnly)
        let images = try opened.requests(selection.needed)
        try refuseDigestsOfLocalImages(images.map(\.image))
        let table = try parts.table(opened, images.map(\.image))
        try table.checkSecrets()
        let source = try parts.source(opened, table)
        let sets = BuildPlan(opened.project, images, source).sets(selection.needed)
        // git needs one of the processors only: the other would be idle.
        for (number, request) in images.enumerated() where request.dependencies.isEmpty && !request.image.staged {
            guard opened.changes.isLooking else { break }
            source.nameAhead(image: number)
        }
        return Reading(images: images, table: table, sets: sets)
    }

    /// Builds once; stages of the repo that turned out to be broken on the way are marked as rejected.
    private func attempt(
        _ images: [ImageRequest], _ table: ImageTable, _ client: MeshClient?
    ) async throws -> (outcome: BuildOutcome, isWorthAnother: Bool) {
        guard let client else {
            let supply = try parts.supply(opened.project)
            let here = NodeArrival(
                id: BuildMachine.ownNode, name: "",
                capacity: .init(run: limit ?? Self.slots, transfer: Self.transfersMax),
                worker: Worker(runner: parts.runner(table, supply)))
            return try await attempt(
                images, table, supply, try parts.repo(opened, supply), nodes: Coordinator.Nodes([here]),
                isVerified: verifies)
        }
        let mesh = MeshBuild(client, parts, parts.logger)
        let supply = try parts.supply(opened.project, elsewhere: mesh.layers)
        let nodes = try await mesh.join(
            Worker(runner: parts.runner(table, supply)), slots: limit ?? Self.slots, transfers: Self.transfersMax,
            supply,
            table)
        let ledger = parts.isLocal ? nil : try await mesh.ledger(of: parts.repository())
        let patience = try flags.publishPatience()
        let repo = MeshRepo(
            repo: try parts.repo(
                opened, supply, ledger: ledger.map { mesh.patient($0, limit: patience) },
                clockOffsets: mesh.clockOffsets, lockServers: mesh.lockServers),
            note: mesh.note)
        let isVerified = verifies || client.settings.verifies
        if parts.lockPlace.isMesh, !flags.checkBuiltImages { try await mesh.requireLocks() }
        async let _: Void = mesh.look(at: flags.checkBuiltImages ? nil : ledger)
        return try await mesh.nodes.watched {
            let end = try await attempt(
                images, table, supply, repo, nodes: nodes, isVerified: isVerified, note: mesh.note)
            if ledger != nil, !flags.checkBuiltImages, end.outcome.failure == nil { await mesh.sweep(repo) }
            return end
        }
    }

    /// - Parameter note: hears which nodes have a layer.
    private func attempt(
        _ images: [ImageRequest], _ table: ImageTable, _ supply: LayerSupply, _ repo: any RejectingRepo,
        nodes: Coordinator.Nodes, isVerified: Bool,
        note: @escaping @Sendable ([BlobDigest: [Scheduler.NodeID]]) -> Void = { _ in }
    ) async throws -> (outcome: BuildOutcome, isWorthAnother: Bool) {
        try await reject(broken, in: repo)
        let learned = LearnedDurations(root: parts.store.root, project: opened.project.name, report: parts.report)
        let request = BuildRequest(
            project: opened.project.name, images: images, mode: flags.checkBuiltImages ? .check : .build,
            tasksLimit: limit, keepsGoing: flags.keepGoing, runsAhead: nodes.hasOthers,
            durations: learned.read(), commit: opened.commit,
            builder: "weft-" + Program.version,
            repo: parts.repoName(opened.project), beganAt: NodeParts.now())
        let clock = ContinuousClock()
        let start = clock.now
        let source = RecordingSource(try parts.source(opened, table))
        let world = Coordinator.World(
            source: source, repo: repo, nodes: nodes, report: parts.report,
            now: { Scheduler.Moment(nanoseconds: start.duration(to: clock.now).nanoseconds) })
        let coordinator = Coordinator(request, world: world, isVerified: isVerified)
        parts.signals.call { coordinator.stop(.user) }
        var outcome = await coordinator.run()
        if isVerified, outcome.failure == nil { outcome.verification = await verify(coordinator, supply, note) }
        remember(outcome, images, source)
        learned.add(outcome.durations)
        let hasRejected = try await reject(supply.broken, in: repo)
        return (outcome, hasRejected || outcome.mustPlanAgain)
    }

    /// False when there is none.
    @discardableResult
    private func reject(_ broken: BrokenStages, in repo: any RejectingRepo) async throws -> Bool {
        let stages = broken.take()
        for (stage, reason) in stages { try await repo.reject(stage, reason: reason) }
        return !stages.isEmpty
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
