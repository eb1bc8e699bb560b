// Commits of a project with cache mounts, each built over the same nodes by a client that knows nothing of the earlier ones.
import Scheduling
import Solver

enum CacheScenarios {
    private static let commitCount = 5

    /// A cold run costs more than any wait here, so each step has exactly one, also where nodes have a single slot.
    static func commits(_ seed: UInt64, _ clock: SimulatedClock) async -> SimulatedWorld {
        var random = SeededGenerator(seed: seed)
        let world = SimulatedWorld(seed: seed, clock: clock, faults: .none)
        let capacity = Scheduler.NodeCapacity(run: 1 + random.below(2), transfer: 2)
        let (others, isStaged) = (2 + random.below(3), (0...random.below(4)).map { _ in random.chance(50) })
        var before: [SimulatedNode] = []
        for commit in 0..<commitCount {
            let images = isStaged.enumerated().map { number, isStaged in
                var compile = DrawnStage.run("make")
                compile.cache = "objects"
                return DrawnImage(
                    name: "image\(number)", isStaged: isStaged,
                    stages: [.base("alpine"), .copy("sources \(number) of \(commit)"), compile])
            }
            let build = BuildRun(
                DrawnProject(images: images), world, builder: "client\(commit)", capacity: capacity,
                mesh: SimulatedMesh(world), others: others)
            let nodes = [build.node] + build.others
            for (node, earlier) in zip(nodes, before) { node.inherit(from: earlier, losing: 0) }
            let outcome = await build.run()
            world.require(outcome.failure == nil, "the build failed: \(outcome.failure ?? "")")
            let cold = nodes.reduce(0) { $0 + $1.coldRunCount }
            world.require(cold == (commit == 0 ? images.count : 0), "commit \(commit) had \(cold) cold runs")
            before = nodes
        }
        return world
    }
}

extension DrawnProject {
    var withCaches: DrawnProject {
        var copy = self
        for image in images.indices {
            for stage in images[image].stages.indices where images[image].stages[stage].work == .run {
                // By its text: equal steps of two images stay equal.
                copy.images[image].stages[stage].cache = images[image].stages[stage].text
            }
        }
        return copy
    }
}
