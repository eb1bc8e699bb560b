// What the solver asks nodes about cache mounts, and what it makes of their answers.
import MeshSimulation
import Scheduling
import Stages
import Testing

@testable import Solver

@Suite struct `Cache mounts in the solver` {
    private static let title = StageTitle(image: "app", name: "RUN2", text: "make", place: "")
    private static let use = CacheMountUse(cacheID: "objects", of: title)
    private static let (one, two, three) = (Scheduler.NodeID(1), Scheduler.NodeID(2), Scheduler.NodeID(3))

    private static func project(isStaged: Bool, cache: String?) -> DrawnProject {
        var compile = DrawnStage.run("make")
        compile.cache = cache
        var project = DrawnProject(.staged("app", .base("alpine"), .copy("sources"), compile))
        project.images[0].isStaged = isStaged
        return project
    }

    @Test(arguments: [true, false], [one, two])
    func `a step and the stages below it go to the warm node`(isStaged: Bool, node: Scheduler.NodeID) throws {
        var asked: [[CacheMountUse]] = []
        var story = try TwoNodes(
            Self.project(isStaged: isStaged, cache: "objects"), steps: [],
            caches: { uses in
                asked.append(uses)
                return [node: [Self.use: CacheMountWarmth(idle: 5, coldRun: 60_000)]]
            })
        var done = 0
        while done < story.shards.count {
            for job in story.shards[done] { story.make(job) }
            done += 1
        }
        #expect(asked == [[Self.use]])
        #expect(story.shards.joined().map(\.node) == [node, node])
        #expect(story.outcome != nil && story.outcome?.failure == nil)
    }

    @Test(arguments: [true, false]) func `nodes are not asked without a cache mount`(isStaged: Bool) throws {
        var isAsked = false
        let story = try TwoNodes(
            Self.project(isStaged: isStaged, cache: nil), steps: [],
            caches: { _ in
                isAsked = true
                return [:]
            })
        #expect(!isAsked && story.shards.count == 1)
    }

    /// Each stage is a RUN with the one cache, on the stage with the given number; the second number is a COPY's source.
    private static func graph(_ shape: [(on: Int, from: Int?)]) -> CacheMountGraph {
        var image = DrawnImage.unstaged("app", .base("alpine"))
        for (on, from) in shape {
            var stage = from == nil ? DrawnStage.run("make", on: on) : .copy("files", on: on, from: from)
            stage.cache = "objects"
            image.stages.append(stage)
        }
        return CacheMountGraph(image.lowered(image: 0, arguments: [:]).stages)
    }

    @Test func `writers are partners only if a later step needs them both`() {
        let fanOut = Self.graph([(0, nil), (1, nil), (1, nil), (2, nil), (3, nil)])
        #expect((1...5).allSatisfy { fanOut.partners(of: $0, Self.use.cache).isEmpty })
        let diamond = Self.graph([(0, nil), (1, nil), (1, nil), (2, 3), (4, nil), (1, nil)])
        #expect((1...6).map { diamond.partners(of: $0, Self.use.cache) } == [[], [3], [2], [], [], []])
        #expect(diamond.latest(of: diamond.writers(below: 5, Self.use.cache), Self.use.cache) == [2, 3])
    }

    @Test func `the node of the latest run saves most, and one that only other steps warmed least`() {
        var caches = WarmCacheMounts()
        caches.note([
            Self.one: [Self.use: CacheMountWarmth(idle: 900, coldRun: 50_000, warmRun: 10_000)],
            Self.two: [Self.use: CacheMountWarmth(idle: 5, coldRun: 45_000)],
            Self.three: [Self.use: CacheMountWarmth()],
        ])
        let savings: [Scheduler.NodeID: Int64] = [
            Self.one: 30_000_000_000, Self.two: 40_000_000_000, Self.three: 10_000_000_000,
        ]
        #expect(caches.benefit(of: [Self.use]) == Scheduler.CacheBenefit(savings: savings, duration: 10_000_000_000))
        #expect(caches.warmest == Self.two)
    }

    @Test func `a cache is worth half of its cold run until a warm one is timed, shared among the step's caches`() {
        var caches = WarmCacheMounts()
        caches.note([Self.one: [Self.use: CacheMountWarmth(idle: 5, coldRun: 8_000)]])
        let other = CacheMountUse(cacheID: "modules", of: Self.title)
        #expect(caches.benefit(of: [Self.use])?.savings == [Self.one: 4_000_000_000])
        #expect(caches.benefit(of: [Self.use, other])?.savings == [Self.one: 2_000_000_000])
        #expect(caches.benefit(of: [other]) == nil)
    }

    @Test func `a node cannot claim a saving of more than six hours`() {
        var caches = WarmCacheMounts()
        caches.note([Self.one: [Self.use: CacheMountWarmth(idle: .max, coldRun: .max, warmRun: 0)]])
        #expect(caches.benefit(of: [Self.use])?.savings == [Self.one: 6 * 3_600 * 1_000_000_000])
    }
}
