// Nodes that are lost while a build goes on: what they take with them, and what it costs the others.
import Digests
import MeshSimulation
import Reports
import Scheduling
import Solver
import Stages
import Testing

@Suite struct `A node that is lost` {
    @Test func `takes no layer with it that was published`() throws {
        let project = DrawnProject(
            .unstaged("tool", .base("alpine"), .run("make")),
            .unstaged("app", .base("alpine"), .run("make"), .run("app")).needing(0))
        var story = try TwoNodes(project, steps: [])
        let maker = try #require(story.shards.first?.first)
        story.make(maker)
        // The other image is opened by now, and stands on the layer.
        story.lose(maker.node)
        for job in story.shards.last ?? [] { story.make(job) }
        let outcome = try #require(story.outcome)
        #expect(outcome.failure == nil)
        #expect(story.shards.joined().filter { $0.vertex == maker.vertex } == [maker])
    }

    @Test(arguments: [false, true]) func `takes no layer with it that it handed over`(isHandedOver: Bool) throws {
        var story = try TwoNodes(DrawnProject(.unstaged("app", .base("alpine"), .run("a"), .run("b"))), steps: [])
        let maker = try #require(story.shards.first?.first)
        story.make(maker)
        if isHandedOver { story.send(.handedOver(maker.node, to: Scheduler.NodeID(3 - maker.node.raw))) }
        story.lose(maker.node)
        #expect(story.shards.joined().count { $0.vertex == maker.vertex } == (isHandedOver ? 1 : 2))
    }
}

@Suite struct `A build that lost what only a new plan can mend` {
    /// What stands on a lost layer changed no file on it, and may change some on another; a stage on the other node began.
    private static func told() throws -> (story: TwoNodes, job: BuildMachine.Job) {
        let project = DrawnProject(
            .unstaged("app", .base("alpine"), .run("a"), .run("b"), .run("c")),
            .unstaged("slow", .base("alpine"), .run("s")))
        var story = try TwoNodes(project, steps: [])
        let chain = try #require(story.shards.first(where: { $0.count == 3 }))
        let job = try #require(story.shards.first(where: { $0.count == 1 }))[0]
        story.send(.began(job))
        story.make(chain[0])
        story.send(.ran(chain[1], StageResult(layer: nil, pulledFrom: nil, duration: .zero)))
        story.lose(chain[0].node)
        #expect(story.outcome == nil && !story.stopped.contains(job))
        return (story, job)
    }

    @Test func `is planned again when what began on other nodes is done`() throws {
        let told = try Self.told()
        var story = told.story
        story.make(told.job)
        let outcome = try #require(story.outcome)
        #expect(outcome.mustPlanAgain)
        #expect(outcome.failure?.hasPrefix("app/RUN2 needs layers that were only on node n") == true)
    }

    @Test(arguments: [false, true]) func `waits for a publication only to tell the nodes of its writes`(writes: Bool)
        throws
    {
        var step = DrawnStage.run("make")
        step.cache = writes ? "objects" : nil
        let project = DrawnProject(
            .unstaged("app", .base("alpine"), .run("a"), .run("b"), .run("c")), .staged("tool", .base("alpine"), step))
        var story = try TwoNodes(project, steps: [])
        story.publishesLate = true
        let chain = try #require(story.shards.first(where: { $0.count == 3 }))
        story.make(try #require(story.shards.first(where: { $0.count == 1 }))[0])
        story.make(chain[0])
        story.send(.ran(chain[1], StageResult(layer: nil, pulledFrom: nil, duration: .zero)))
        story.lose(chain[0].node)
        #expect(story.stopped.contains { $0.node == Scheduler.NodeID(0) } == !writes)
        story.publish()
        #expect(story.aliases.count == (writes ? 1 : 0))
        #expect(story.outcome?.mustPlanAgain == true)
    }

    @Test func `can be stopped while it waits for that`() throws {
        let told = try Self.told()
        var story = told.story
        story.send(.cancelled(.user))
        #expect(story.stopped.contains(told.job))
        story.send(.jobFailed(told.job, message: "", .stopped))
        let outcome = try #require(story.outcome)
        #expect(outcome.failure == "stopped by the user" && !outcome.mustPlanAgain)
    }

    @Test func `is not planned again when a stage fails meanwhile`() throws {
        let told = try Self.told()
        var story = told.story
        story.send(.jobFailed(told.job, message: "exit code 2", .failed))
        let outcome = try #require(story.outcome)
        #expect(outcome.failure == "stage slow/RUN1: exit code 2" && !outcome.mustPlanAgain)
    }
}
