// Stages that take much longer than they used to are given to a second node: one result counts, and one failure is none.
import Digests
import MeshSimulation
import Reports
import Scheduling
import Solver
import Stages
import Testing

@Suite struct `A stage that two nodes have` {
    private static let project = DrawnProject(.unstaged("app", .base("alpine"), .run("a"), .run("b")))

    /// The first shard, and its copy.
    private static func copied() throws -> TwoNodes {
        var story = try TwoNodes(project, steps: ["app/RUN1", "app/RUN2"])
        let first = try #require(story.shards.first?.first)
        story.send(.began(first))
        story.send(.tick, at: 60)
        try #require(story.shards.count == 2, "it was not copied")
        #expect(story.shards[0].map(\.vertex) == story.shards[1].map(\.vertex))
        return story
    }

    @Test func `is made when one of them fails`() throws {
        for isFirst in [true, false] {
            var story = try Self.copied()
            let (failing, other) = (story.shards[isFirst ? 0 : 1], story.shards[isFirst ? 1 : 0])
            story.send(.jobFailed(failing[0], message: "out of memory", .failed))
            #expect(story.outcome == nil)
            // Another copy would fail, too.
            for seconds in [61, 600] { story.send(.tick, at: Int64(seconds)) }
            #expect(story.shards.count == 2)
            for job in other { story.make(job) }
            let outcome = try #require(story.outcome)
            #expect(outcome.failure == nil)
        }
    }

    @Test func `fails when both do`() throws {
        var story = try Self.copied()
        for shard in story.shards { story.send(.jobFailed(shard[0], message: "out of memory", .failed)) }
        #expect(story.outcome?.failure == "stage app/RUN1: out of memory")
    }

    @Test func `is one node's with all that stands on it`() throws {
        var story = try Self.copied()
        try #require(story.shards[0].count == 2, "the two steps travel together")
        let (slow, quick) = (story.shards[0], story.shards[1])
        let first = story.make(quick[0])
        for job in slow { story.make(job) }
        let second = story.make(quick[1])
        #expect(story.published.first?.content.layers.map(\.diffID) == [first, second])
        #expect(story.outcome?.failure == nil)
    }
}

@Suite struct `A stage that its node does not begin` {
    private static func story(hasSecret: Bool) throws -> TwoNodes {
        var step = DrawnStage.run("a")
        step.hasSecret = hasSecret
        return try TwoNodes(DrawnProject(.unstaged("app", .base("alpine"), step)), steps: ["app/RUN1"])
    }

    @Test func `is taken back and made by an idle one`() throws {
        var story = try Self.story(hasSecret: false)
        let job = try #require(story.shards.first?.first)
        story.send(.tick, at: 1)
        try #require(story.recalled == [job])
        story.send(.jobFailed(job, message: "", .returned), at: 1)
        try #require(story.shards.count == 2)
        #expect(story.shards[1][0].node != job.node)
        story.make(story.shards[1][0])
        #expect(try #require(story.outcome).failure == nil)
    }

    @Test func `stays there with its secret, and is not copied when it takes long`() throws {
        var story = try Self.story(hasSecret: true)
        let job = try #require(story.shards.first?.first)
        story.send(.tick, at: 1)
        story.send(.began(job), at: 1)
        story.send(.tick, at: 600)
        #expect(story.recalled.isEmpty && story.shards.count == 1)
    }
}

@Suite struct `A node that refuses what it had begun` {
    @Test func `is asked no more, and another gets it`() throws {
        var story = try TwoNodes(DrawnProject(.unstaged("app", .base("alpine"), .run("a"))), steps: [])
        let job = try #require(story.shards.first?.first)
        // The files of a stage are sent before its node takes it.
        story.send(.began(job))
        story.send(.jobFailed(job, message: "the node drains", .refused))
        try #require(story.shards.count == 2)
        #expect(story.shards[1][0].node != job.node)
        story.rejoin(job)
        story.make(story.shards[1][0])
        #expect(story.outcome?.failure == nil)
    }
}
