// Builds of images with two platforms, under faults and stops: an image counts as done only with the right index.
import Digests
import Images
import Reports
import Scheduling
import Solver
import Stages
import Synchronization

enum IndexScenarios {
    /// Three builds in one world, which loses stages between them.
    static func run(_ seed: UInt64, _ clock: SimulatedClock) async -> SimulatedWorld {
        var random = SeededGenerator(seed: seed)
        let world = SimulatedWorld(seed: seed, clock: clock, faults: random.chance(50) ? .all : .harmless)
        let project = paired(DrawnProject.drawn(&random))
        for _ in 0..<3 {
            let build = BuildRun(project, world, keepsGoing: random.chance(50)) { node in
                var node = node
                node.platforms = PlatformSupport(host: .amd64, emulated: [.arm64])
                return node
            }
            let isStopped = random.chance(30)
            let outcome =
                isStopped
                ? await build.run(stoppingAfter: .milliseconds(random.below(4_000)), .user) : await build.run()
            if !isStopped { for text in Stories.unexplained(outcome, world) { world.require(false, text) } }
            for record in outcome.records { check(record, of: project, in: world) }
            world.decay(percent: 20)
        }
        return world
    }

    /// Neighbours become the platforms of one image.
    private static func paired(_ project: DrawnProject) -> DrawnProject {
        var project = project
        for first in stride(from: 0, to: project.images.count - 1, by: 2)
        where project.images[first].inner.isEmpty && project.images[first + 1].inner.isEmpty {
            project.images[first + 1].platformOf = project.images[first].name
            project.images[first + 1].platform = .arm64
        }
        return project
    }

    private static func check(_ record: ImageRecord, of project: DrawnProject, in world: SimulatedWorld) {
        guard project.images.contains(where: { $0.platformOf == record.name }) else {
            return world.require(!record.facts.id.isIndex, "\(record.name) has one platform, and an index")
        }
        let tag = JoinedHash.sha3(record.platforms.map(\.facts.tag))
        world.require(
            record.platforms.map(\.platform) == ["linux/amd64", "linux/arm64"] && record.facts.tag == tag
                && world.state.withLock { $0.tags.contains(tag) },
            "\(record.name) is done without the index of both platforms")
    }
}
