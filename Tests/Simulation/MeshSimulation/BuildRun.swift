// One build of a drawn project in a simulated world: the real actors, over simulated parts.
import Digests
package import Reports
package import Scheduling
package import Solver
import Stages

/// A builder: its view of the project, its node, and its door to the registry. For one build.
package struct BuildRun: Sendable {
    package let project: SimulatedProject
    package let node: SimulatedNode
    /// Beside the builder's own.
    package let others: [SimulatedNode]
    package let repo: SimulatedRepo
    package let coordinator: Coordinator
    package let tries = TriedStages()
    private let world: SimulatedWorld
    private let mode: BuildRequest.Mode

    package init(
        _ drawn: DrawnProject, _ world: SimulatedWorld, builder: String = "weft", mode: BuildRequest.Mode = .build,
        tasksLimit: Int? = nil, keepsGoing: Bool = false,
        capacity: Scheduler.NodeCapacity = Scheduler.NodeCapacity(run: 3, transfer: 2), mesh: SimulatedMesh? = nil,
        others count: Int = 0, durations: [UInt8] = [], publisher: (any Publisher)? = nil, retries: Int = 0,
        arriving: (NodeArrival) -> NodeArrival = { $0 }
    ) {
        let project = SimulatedProject(drawn, world, builder: builder)
        self.project = project
        self.world = world
        self.mode = mode
        let limit = min(capacity.run, tasksLimit ?? .max)
        node = SimulatedNode(world, project, limit: limit, mesh: mesh)
        others = (0..<count).map {
            SimulatedNode(world, project, limit: limit, id: Scheduler.NodeID(UInt32($0 + 1)), mesh: mesh)
        }
        repo = SimulatedRepo(world, project, limit: capacity.transfer, publisher: publisher) { content, holders in
            try await mesh?.fetch([content], holders: holders, to: BuildMachine.ownNode, "a publication")
        }
        let arrivals = ([node] + others).map { arriving(Self.arrival($0, capacity)) }
        var nodes = Coordinator.Nodes(arrivals, changes: mesh?.changes) { try await world.clock.sleep(for: $0) }
        nodes.noteDemand = { mesh?.offerSlot(for: $0) }
        let earlier = world.faultMessages.count
        var request = drawn.request(
            mode, tasksLimit: tasksLimit, keepsGoing: keepsGoing, durations: durations, retries: retries)
        request.id = BlobDigest(of: Array("\(builder) \(world.milliseconds)".utf8))
        coordinator = Coordinator(
            request,
            world: Coordinator.World(
                frontend: project,
                destination: .repo(repo) { records in
                    let images = records.map { StageContent(root: .published($0.facts.id)) }
                    try project.readLayers(below: images, for: "the delivery")
                },
                nodes: nodes,
                report: { [tries] event in
                    tries.note(event)
                    world.say("\(builder): \(Self.line(event))")
                    if case .stageFailed = event, !keepsGoing { project.noteFailure() }
                    if case .stageStopped(let title) = event {
                        world.forgive("run of \(title)", after: earlier)
                    }
                },
                now: { world.moment }))
    }

    package static func arrival(_ node: SimulatedNode, _ capacity: Scheduler.NodeCapacity) -> NodeArrival {
        NodeArrival(
            id: node.id, name: node.meshName, capacity: capacity,
            worker: Worker(runner: node))
    }

    /// Builds, and checks that nothing goes on afterwards.
    package func run() async -> BuildOutcome {
        let outcome = await coordinator.run()
        project.end()
        let busy = project.asking + node.running + repo.running + others.reduce(0) { $0 + $1.running }
        world.require(busy == 0, "\(busy) things go on after the end")
        world.say("\(project.builder): ended, \(outcome.failure ?? "all done")")
        if outcome.failure == nil, !mode.isPlan { project.check(outcome) }
        return outcome
    }

    /// Runs the build, and asks it to stop after `delay`.
    package func run(stoppingAfter delay: Duration, _ reason: Scheduler.StopReason) async -> BuildOutcome {
        await withTaskGroup(of: BuildOutcome?.self) { group in
            group.addTask { await run() }
            group.addTask {
                try? await world.clock.sleep(for: delay)
                coordinator.stop(reason)
                return nil
            }
            return await Self.first(&group)
        }
    }

    /// Runs the build in a task that is cancelled after `delay`.
    package func run(cancellingAfter delay: Duration) async -> BuildOutcome {
        await withTaskGroup(of: BuildOutcome?.self) { group in
            group.addTask { await run() }
            try? await world.clock.sleep(for: delay)
            group.cancelAll()
            return await Self.first(&group)
        }
    }

    /// The same when so many lines were told in its world.
    package func run(cancellingAtLine count: Int) async -> BuildOutcome {
        await withTaskGroup(of: BuildOutcome?.self) { group in
            group.addTask { await run() }
            group.addTask {
                await world.wait(forLine: count)
                return nil
            }
            let outcome: BuildOutcome? = await group.next() ?? nil
            group.cancelAll()
            if let outcome { return outcome }
            return await Self.first(&group)
        }
    }

    /// The outcome that one task of `group` gives; the others are cancelled then.
    static func first(_ group: inout TaskGroup<BuildOutcome?>) async -> BuildOutcome {
        var outcome: BuildOutcome?
        while let next = await group.next() {
            guard let next else { continue }
            outcome = next
            group.cancelAll()
        }
        guard let outcome else { preconditionFailure("a build always has an outcome") }
        return outcome
    }

    package static func line(_ event: BuildEvent) -> String {
        switch event {
        case .imageStarted(let image): "image \(image) started"
        case .stageReused(let title, let facts): "reused \(title) as \(facts.tag)"
        case .stepRemembered(let title): "remembered \(title)"
        case .assigned(let title, let assignment): "assigned \(title) to \(assignment.kind) on \(assignment.node)"
        case .stageStarted(let title): "started \(title)"
        case .stageRan(let title, _, let byteCount): "ran \(title), \(byteCount == nil ? "no layer" : "a layer")"
        case .publishStarted(let title, _): "publishing \(title)"
        case .stagePublished(let title, let facts, _, let adopted):
            "published \(title) as \(facts.tag)\(adopted ? ", adopted" : "")"
        case .imageAssembled(let title, _): "assembled \(title)"
        case .stageFailed(let title, let message): "failed \(title): \(message)"
        case .stageStopped(let title): "stopped \(title)"
        case .imageFinished(let record): "image \(record.label) finished"
        case .missing(let title, _): "missing \(title)"
        case .warning(let text): "warning: \(text)"
        case .verified(let title, _, let differences): "verified \(title), \(differences.count) differences"
        case .stepSkipped, .planned, .stageOutput, .stageProgress, .transferred, .detail, .recording, .shellOpened,
            .shellClosed, .baseResolved, .missExplained:
            "-"
        }
    }
}
