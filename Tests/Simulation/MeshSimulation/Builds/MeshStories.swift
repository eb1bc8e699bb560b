// Stories of builds over several nodes, which die, come back, drain and join while the build runs.
import Images
import Reports
import Scheduling
import Solver

enum MeshStories {
    /// Builds after a build that lost what only a new plan can mend.
    private static let plansMax = 4

    /// Nodes come and go; the build ends with everything done, as on one node, unless no host is left for a platform.
    static func told(
        _ seed: UInt64, _ clock: SimulatedClock, mixesPlatforms: Bool = false, hasCaches: Bool = false,
        hasChains: Bool = false
    )
        async -> SimulatedWorld
    {
        var random = SeededGenerator(seed: seed)
        var faults = Faults.harmless
        // Work that a dead node was given ends only when it is stopped.
        faults.deafWork = 0
        faults.lateAnswers = random.chance(30) ? 10 : 0
        let world = SimulatedWorld(seed: seed, clock: clock, faults: faults)
        var project = hasChains ? DrawnProject.chains(&random) : DrawnProject.drawn(&random)
        if seed.isMultiple(of: 2) { project = project.recorded(&random) }
        if mixesPlatforms { project = project.on([.amd64, .arm64, .arm64, .armV7], &random) }
        if hasCaches { project = project.withCaches }
        var wrong: [String] = []
        var before: BuildRun?
        for plan in 1...plansMax {
            let story = MeshStory(
                project, world, after: before, &random, isCalm: plan == plansMax, mixesPlatforms: mixesPlatforms,
                retries: hasChains ? 1 : 0)
            if hasCaches { for node in story.build.others { node.warm(project, percent: 30) } }
            let outcome = await story.run(&random)
            before = story.build
            if let failure = outcome.failure, outcome.mustPlanAgain, plan < plansMax {
                world.say("planned again: \(failure)")
                continue
            }
            if let failure = outcome.failure, story.lacksPlatform(failure) { break }
            // Each death of a node may cost a stage one of its tries.
            if let failure = outcome.failure, outcome.mustPlanAgain || !story.build.tries.mayFail(outcome, world) {
                wrong.append("the build failed: \(failure)")
            }
            break
        }
        return world.noting(wrong)
    }
}

/// One build and what happens to its nodes meanwhile.
private struct MeshStory {
    enum Happening: Sendable {
        case crash(SimulatedNode, returns: Bool)
        case drain(SimulatedNode)
    }

    let build: BuildRun
    private let mesh: SimulatedMesh
    private let world: SimulatedWorld
    private let capacity: Scheduler.NodeCapacity
    private let happenings: [(after: Duration, what: Happening)]
    private let platforms: PlatformRules?

    init(
        _ project: DrawnProject, _ world: SimulatedWorld, after before: BuildRun?, _ random: inout SeededGenerator,
        isCalm: Bool, mixesPlatforms: Bool, retries: Int
    ) {
        self.world = world
        // Half of the builds know how long stages take: one that takes much longer gets a second node.
        let isLearned = random.chance(50) || mixesPlatforms
        // The mesh does not tell the rounds of a build apart.
        let mesh = SimulatedMesh(world, copiesMax: retries > 0 ? .max : isLearned ? 1 : 0)
        self.mesh = mesh
        capacity = Scheduler.NodeCapacity(run: 1 + random.below(3), transfer: 1 + random.below(3))
        let others = 1 + random.below(4)
        let platforms = mixesPlatforms ? PlatformRules(world, project, nodes: others, &random) : nil
        self.platforms = platforms
        build = BuildRun(
            project, world, capacity: capacity, mesh: mesh, others: others,
            durations: platforms?.durations ?? (isLearned ? project.learned(100_000_000) : []), retries: retries,
            arriving: { platforms?.announcing($0) ?? $0 })
        for (node, earlier) in zip([build.node] + build.others, before.map { [$0.node] + $0.others } ?? []) {
            node.inherit(from: earlier, losing: 30)
        }
        var happenings: [(Duration, Happening)] = []
        for node in build.others where !isCalm && random.chance(60) {
            let what: Happening = random.chance(70) ? .crash(node, returns: random.chance(50)) : .drain(node)
            happenings.append((.milliseconds(random.below(4_000)), what))
        }
        self.happenings = happenings
    }

    func lacksPlatform(_ failure: String) -> Bool {
        let gone = happenings.compactMap { happening in
            switch happening.what {
            case .crash(let node, let returns): returns ? nil : node.id
            case .drain(let node): node.id
            }
        }
        return platforms?.justifies(failure, gone: Set(gone)) ?? false
    }

    func run(_ random: inout SeededGenerator) async -> BuildOutcome {
        await withTaskGroup(of: BuildOutcome?.self) { group in
            group.addTask { await build.run() }
            group.addTask {
                // Longer than any build: one that waits for ever is told as stopped.
                guard (try? await world.clock.sleep(for: .seconds(7_200))) != nil else { return nil }
                build.coordinator.stop(.user)
                return nil
            }
            for happening in happenings {
                group.addTask {
                    try? await world.clock.sleep(for: happening.after)
                    await happen(happening.what)
                    return nil
                }
            }
            return await BuildRun.first(&group)
        }
    }

    private func happen(_ what: Happening) async {
        switch what {
        case .drain(let node):
            platforms?.disturb(node.id)
            mesh.drain(node.id)
        case .crash(let node, let returns):
            platforms?.disturb(node.id)
            await mesh.crash(node.id)
            node.forget()
            guard returns else { return }
            try? await world.clock.sleep(for: .milliseconds(world.below(2_000)))
            let arrival = BuildRun.arrival(node, capacity)
            mesh.join(platforms?.announcing(arrival) ?? arrival)
        }
    }
}
