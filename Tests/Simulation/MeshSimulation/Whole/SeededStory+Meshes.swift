// The stories of whole meshes, by seed.
import Projects
import Stages

extension SeededStory {
    /// Several people build, and each step is made once.
    package static let calmMesh = SeededStory { seed in
        var random = SeededGenerator(seed: seed)
        return try WholeStory.drawn(&random, isWild: false).told(seed: seed)
    }

    /// The same while nodes, links, clocks and disks fail.
    package static let wildMesh = SeededStory { seed in
        var random = SeededGenerator(seed: seed)
        return try WholeStory.drawn(&random, isWild: true).told(seed: seed)
    }

    /// Calm or wild, with images that have input records.
    package static let recordedMesh = SeededStory { seed in
        var random = SeededGenerator(seed: seed)
        var story = WholeStory.drawn(&random, isWild: random.chance(70))
        story.hasRecords = true
        return try story.told(seed: seed)
    }

    /// Calm or wild, with a branch for each client.
    package static let branchedMesh = SeededStory { seed in
        var random = SeededGenerator(seed: seed)
        var story = WholeStory.drawn(&random, isWild: random.chance(70))
        story.hasBranches = true
        story.hasRecords = random.chance(60)
        return try story.told(seed: seed)
    }

    /// Nodes of several platforms. Calm where clients forbid emulation: one node may be the
    /// only host for a platform then.
    package static let mixedMesh = SeededStory { seed in
        var random = SeededGenerator(seed: seed)
        let allowsEmulation = random.chance(60)
        var story = WholeStory.drawn(&random, isWild: allowsEmulation && random.chance(70))
        story.platforms = MeshPlatforms(nodes: story.nodes, allowsEmulation: allowsEmulation, &random)
        return try story.told(seed: seed)
    }

    /// One node is killed after any of the lines that are told of the builds while nothing happens.
    package static let killedNode = SeededStory { seed in
        var story = WholeStory()
        story.project = DrawnProject(
            .unstaged("tool", .base("alpine"), .run("make"), .copy("files")),
            .staged("app", .base("alpine"), .run("install"), .run("test")).needing(0, .imageName))
        let calm = try story.told(seed: seed)
        let first = calm.lines.firstIndex { $0.hasSuffix("builds") } ?? 0
        let last = calm.lines.firstIndex { $0.hasSuffix("all done") } ?? 0
        // Of some seeds one client is done before the other begins.
        calm.require(first > 0 && last > first + 20, "the builds take the lines \(first) to \(last) only")
        guard calm.violations.isEmpty else { return calm }
        var random = SeededGenerator(seed: seed)
        let line = first + random.below(last - first)
        story.happenings = [Happening(atLine: line, .kill(node: random.below(story.nodes), seconds: 2))]
        return try story.told(seed: seed)
    }

    /// All links of a client end together: each stage is handed from node to node until the last one is known to be lost.
    package static let awayClient = SeededStory { seed in
        var story = WholeStory()
        story.nodes = 6
        story.clients = 1
        story.happenings = (0..<story.nodes).map { Happening(at: 3, .stall(from: "c0", to: "n\($0)", seconds: 10)) }
        let world = try story.told(seed: seed)
        let end = world.lines.first { $0.contains("c0 ended") && $0.contains(": node n") }
        world.require(end == nil, "a client whose network came back was given up: \(end ?? "")")
        return world
    }

    /// All nodes but one break or fill up, until the builds have ended. None of those may fail.
    package static let brokenNodes = SeededStory { seed in
        var random = SeededGenerator(seed: seed)
        var story = WholeStory()
        story.nodes = 3 + random.below(5)
        story.happenings = (1..<story.nodes).map { node in
            let isFull = node <= 2 && random.chance(50)
            return Happening(
                at: Double(random.below(60)) / 10,
                isFull
                    ? .fullDisk(node: node, layers: random.below(3), seconds: 600) : .broken(node: node, seconds: 600))
        }
        let world = try story.told(seed: seed)
        let failure = world.lines.first { $0.contains(" ended after ") && !$0.hasSuffix("all done") }
        world.require(failure == nil, "a build failed beside a healthy node: \(failure ?? "")")
        return world
    }

    /// More builds than slots: none of those is idle while a step waits.
    package static let crowdedMesh = SeededStory { try CrowdStory(seed: $0).told() }

    /// The same on nodes that report no queued steps, so that no offer moves one, which breaks that rule.
    package static let crowdedMeshWithoutOffers = SeededStory { try CrowdStory(seed: $0).told(reportsWaits: false) }

    /// Of fifty nodes; as long as hundreds of the others.
    package static let greatMesh = SeededStory { seed in
        var random = SeededGenerator(seed: seed)
        var story = WholeStory.drawn(&random, isWild: false)
        story.nodes = 50
        // By then all have agreed on homes for so long that no step may be built twice.
        story.meetingTime = .seconds(20)
        // Links grow with the square of the nodes, and each has to be kept alive.
        return try story.told(seed: seed, jobsMax: 20 * Simulation.jobsMax)
    }
}
