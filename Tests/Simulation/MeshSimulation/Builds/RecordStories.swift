// Builds of images with input records, between which inputs, the repo and a secondary repo change.
import Digests
import Reports
import Scheduling
import Solver
import Stages
import Synchronization

struct RecordStories {
    private let world: SimulatedWorld
    /// Nothing happens during a build that the build does not do itself.
    private let isCalm: Bool
    private var random: SeededGenerator
    /// It has the steps of the last build.
    private var node: SimulatedNode?

    /// `SimulatedProject.check` holds every finished build to its records.
    static func told(_ seed: UInt64, _ clock: SimulatedClock, _ faults: Faults) async -> SimulatedWorld {
        var story = RecordStories(
            world: SimulatedWorld(seed: seed, clock: clock, faults: faults), isCalm: faults == .none,
            random: SeededGenerator(seed: seed))
        await story.tell()
        return story.world
    }

    private mutating func tell() async {
        var project = DrawnProject.drawn(&random).recorded(&random)
        var first = project
        if random.chance(40) { for image in first.images.indices { first.images[image].writesRecords = false } }
        _ = await build(first)
        for _ in 0..<2 {
            changeRepos()
            project = project.withOtherHiddenInputs(&random)
            if random.chance(30) { project = project.edited(&random) }
            let built = await predictAndBuild(project, ignoresCache: random.chance(15))
            guard isCalm, built.outcome.failure == nil else { continue }
            let again = await build(project)
            world.require(Self.ids(again.outcome) == Self.ids(built.outcome), "the same build chose other stages")
            world.require(again.work == 0, "the same build did \(again.work) things")
        }
    }

    private mutating func changeRepos() {
        if random.chance(40) { world.decay(percent: 15) }
        if random.chance(40) { world.moveToSecondary(percent: 70) }
        if random.chance(70) { world.loseLayers(percent: 25) }
    }

    private mutating func predictAndBuild(_ project: DrawnProject, ignoresCache: Bool) async -> Built {
        var project = project
        for image in project.images.indices { project.images[image].ignoresCache = ignoresCache }
        let (tags, known) = world.state.withLock { ($0.tags, Set($0.stored.keys)) }
        let plan = await build(project, mode: .plan(expandsAll: random.chance(50)))
        world.require(plan.work == 0 && tags == world.state.withLock { $0.tags }, "a dry run changed something")
        let built = await build(project)
        guard built.outcome.failure == nil else { return built }
        if ignoresCache {
            world.say("the build ignores the cache")
            let old = built.outcome.records.flatMap(\.stages).map(\.facts.id).filter(known.contains)
            world.require(old.isEmpty, "a build that ignores the cache reused \(old)")
        }
        // A dry run reads no layers, so it can't know of those that are lost.
        let chosen = plan.outcome.images.flatMap(\.fates).compactMap { fate -> StageID? in
            if case .reused(let id) = fate { id } else { nil }
        }
        guard isCalm, built.rounds == 1, world.state.withLock({ $0.withoutLayers.isDisjoint(with: chosen) }) else {
            return built
        }
        for (image, record) in zip(plan.outcome.images, built.outcome.records) where !image.stages.isEmpty {
            let (predicted, id) = (image.published?.id, record.facts.id)
            world.say("predicted a cache \(predicted == nil ? "miss" : "hit") for \(record.name)")
            world.require(
                predicted == (known.contains(id) ? id : nil),
                "\(record.name) is \(id), and a dry run said \(predicted?.description ?? "that it is built")")
        }
        return built
    }

    private struct Built {
        let outcome: BuildOutcome
        /// Runs and publications.
        let work: Int
        let rounds: Int
    }

    private mutating func build(_ project: DrawnProject, mode: BuildRequest.Mode = .build) async -> Built {
        // No tag of this build has the timestamp of one that only the secondary repo has.
        try? await world.clock.sleep(for: .seconds(1))
        let run = BuildRun(
            project, world, mode: mode, tasksLimit: random.chance(30) ? 1 : nil, keepsGoing: random.chance(20),
            capacity: Scheduler.NodeCapacity(run: 1 + random.below(4), transfer: 1 + random.below(3)),
            retries: mode.isPlan ? 0 : BuildRequest.retriesMax)
        if let node { run.node.inherit(from: node, losing: 15) }
        node = run.node
        let outcome = await run.run()
        let rounds = run.project.rounds
        world.require(rounds <= BuildRequest.retriesMax + 1, "a build took \(rounds) rounds")
        // Lost layers fail a build only when each of its rounds found some.
        let isExhausted = rounds > BuildRequest.retriesMax && outcome.failure?.contains("no layers in") == true
        for text in isExhausted ? [] : Stories.unexplained(outcome, world) { world.require(false, text) }
        return Built(outcome: outcome, work: run.node.runCount + run.repo.publicationCount, rounds: rounds)
    }

    private static func ids(_ outcome: BuildOutcome) -> [StageID] { outcome.records.map(\.facts.id) }
}
