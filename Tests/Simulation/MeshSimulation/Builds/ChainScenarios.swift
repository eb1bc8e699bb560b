// Images that are built FROM each other, whose steps start while the image below is being published.
import Digests
import Reports
import Scheduling
import Solver

enum ChainScenarios {
    /// A build, and one after edits and losses. Other builders win publications, with the same files or with others.
    static func history(_ seed: UInt64, _ clock: SimulatedClock) async -> SimulatedWorld {
        var random = SeededGenerator(seed: seed)
        let world = SimulatedWorld(seed: seed, clock: clock, faults: seed.isMultiple(of: 2) ? .harmless : .all)
        var project = DrawnProject.chains(&random)
        var before: BuildRun?
        var wrong: [String] = []
        for _ in 0..<2 {
            let capacity = Scheduler.NodeCapacity(run: 1 + random.below(4), transfer: 1 + random.below(3))
            let run = BuildRun(project, world, capacity: capacity, retries: 1)
            if let before { run.node.inherit(from: before.node, losing: 30) }
            wrong += Stories.unexplained(await run.run(), world)
            world.decay(percent: 30)
            project = project.edited(&random)
            before = run
        }
        return world.noting(wrong)
    }

    /// Two builders at once, which may each win a part of a chain.
    static func pair(_ seed: UInt64, _ clock: SimulatedClock) async -> SimulatedWorld {
        var random = SeededGenerator(seed: seed)
        let world = SimulatedWorld(seed: seed, clock: clock, faults: .none)
        let project = DrawnProject.chains(&random)
        async let first = BuildRun(project, world, builder: "first", retries: 1).run()
        async let second = BuildRun(project, world, builder: "second", retries: 1).run()
        let outcomes = await [first, second]
        let ids = outcomes.map { $0.records.map(\.facts.id) }
        return world.noting(outcomes.compactMap(\.failure) + (ids[0] == ids[1] ? [] : ["the builders disagree"]))
    }
}
