// Several branches are built at once, again and again, while they get commits, merges and force pushes.
import Digests
import Reports
import Solver
import Stages

enum BranchStories {
    private static let count = 3
    private static let rounds = 3

    /// `SimulatedProject.check` holds every finished build to the ancestors of its head.
    static func told(_ seed: UInt64, _ clock: SimulatedClock, _ faults: Faults) async -> SimulatedWorld {
        var random = SeededGenerator(seed: seed)
        let world = SimulatedWorld(seed: seed, clock: clock, faults: faults)
        var project = DrawnProject.drawn(&random)
        project.images = Array(project.images.prefix(3))
        project = project.withGit(&random)
        if random.chance(60) { project = project.recorded(&random) }
        var branches = Branches(count: count, &random)
        for _ in 0..<rounds {
            await buildAtOnce((0..<count).map { project.at(branches.checkout($0, &random)) }, world)
            if random.chance(30) { world.decay(percent: 15) }
            // The simulated copy takes no lock, so nobody may reject a stage meanwhile.
            if faults == .none, random.chance(40) { world.moveToSecondary(percent: 70) }
            branches.move(&random)
            // No new tag has the timestamp of one that only the secondary repo has.
            try? await clock.sleep(for: .seconds(1))
        }
        guard faults == .none else { return world }
        let first = await BuildRun(project.at(branches.head(0)), world).run()
        branches.addCommit(to: 0)
        let run = BuildRun(project.at(branches.head(0)), world)
        let second = await run.run()
        world.require(
            first.records.map(\.facts.id) == second.records.map(\.facts.id) && run.repo.publicationCount == 0,
            "the stages of a commit were not reused by its child")
        return world
    }

    private static func buildAtOnce(_ projects: [DrawnProject], _ world: SimulatedWorld) async {
        await withDiscardingTaskGroup { group in
            for (number, project) in projects.enumerated() {
                group.addTask {
                    try? await world.clock.sleep(for: .milliseconds(world.below(1_000)))
                    let failure = await BuildRun(project, world, builder: "b\(number)").run().failure
                    let isExplained = world.faults == .all && failure?.contains(" broke") == true
                    world.require(failure == nil || isExplained, "b\(number) failed: \(failure ?? "")")
                }
            }
        }
    }
}
