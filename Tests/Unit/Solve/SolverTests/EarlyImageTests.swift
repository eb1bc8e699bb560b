// Steps of an unstaged image that run while the image below it is being published.
import Digests
import MeshSimulation
import Reports
import Scheduling
import Solver
import Stages
import Testing

@Suite struct `While a dependency is being published` {
    private static let publishing = "publish base/dockerfile of alpine+1"
    private static let early = ["run base/RUN1 on alpine", "run app/RUN1 on alpine+1", "run app/RUN2 on alpine+2"]

    private static func project(named: Int = .max) -> DrawnProject {
        DrawnProject(
            .unstaged("base", .base("alpine"), .run("install")),
            DrawnImage.unstaged("app", .base("base"), .run("make"), .run("test")).standing(on: 0, named: named))
    }

    private static func held(_ teller: Teller) -> Teller {
        var story = teller
        story.heldBack = [publishing]
        story.tell()
        return story
    }

    /// Somebody else publishes `base` first.
    private static func overtaken() throws -> Teller {
        var first = Teller(project())
        first.tell()
        var story = Teller(project(), retries: 1)
        let digest = try #require(first.registry.ids["base/dockerfile"]?.digest)
        story.adopted["base/dockerfile"] = StageID(digest: digest, timestamp: 777)
        return story
    }

    private static func runs(_ story: Teller) -> [String] { story.lines.filter { $0.hasPrefix("run ") } }

    @Test func `the steps above it run once, and are published on it under the usual digest`() throws {
        var story = Self.held(Teller(Self.project(), retries: 1))
        #expect(Self.runs(story) == Self.early)
        #expect(story.lines.filter { $0.hasPrefix("publish") } == [Self.publishing])
        story.release()
        #expect(Self.runs(story) == Self.early)
        #expect(story.lines.last == "end: done")
        var late = Teller(Self.project(), runsAhead: false)
        late.tell()
        #expect(story.registry.tags == late.registry.tags)
        #expect(story.lines.contains("publish app/dockerfile of dependency+2"))
        #expect(story.publications["app/dockerfile"]?.sources == [try #require(story.registry.ids["base/dockerfile"])])
    }

    @Test func `a step that sees its name waits`() {
        var story = Self.held(Teller(Self.project(named: 2), retries: 1))
        #expect(Self.runs(story) == Self.early.dropLast())
        story.release()
        #expect(Self.runs(story) == Self.early.dropLast() + ["run app/RUN2 on dependency+1"])
        #expect(story.lines.last == "end: done")
    }

    @Test func `nothing starts without a mesh, with --keep-going, or with one task at a time`() {
        let project = Self.project()
        for teller in [
            Teller(project, runsAhead: false, retries: 1), Teller(project, keepsGoing: true, retries: 1),
            Teller(project, tasksLimit: 1, retries: 1),
        ] {
            #expect(Self.runs(Self.held(teller)) == [Self.early[0]])
        }
    }

    @Test func `another builder's image with the same files changes nothing`() throws {
        var story = try Self.overtaken()
        story.areAdoptedAlike = true
        story = Self.held(story)
        story.release()
        #expect(Self.runs(story) == Self.early)
        #expect(story.lines.last == "end: done")
    }

    @Test(arguments: [false, true])
    func `on another builder's files the steps run again, whatever came of them`(fails: Bool) throws {
        var story = try Self.overtaken()
        if fails { story.failing[Self.early[2]] = "exit code 1" }
        story = Self.held(story)
        story.release()
        #expect(Self.runs(story) == Self.early + ["run app/RUN1 on dependency", "run app/RUN2 on dependency+1"])
        #expect(story.publications["app/dockerfile"]?.sources.map(\.timestamp) == [777])
        #expect(!story.lines.contains { $0.hasPrefix("failed") })
        #expect(story.lines.last == "end: done")
    }

    @Test func `starting over for other files uses up no retry`() throws {
        var story = try Self.overtaken()
        story = Self.held(story)
        story.release(keeping: ["keep base! app!"])
        story.broken = ["app/dockerfile"]
        story.release()
        #expect(story.lines.count { $0 == "list" } == 3)
        #expect(story.lines.last == "end: done")
    }

    @Test func `a failure above it does not stop its publication`() {
        var story = Teller(Self.project(), retries: 1)
        story.failing[Self.early[1]] = "exit code 1"
        story = Self.held(story)
        #expect(story.outcome == nil)
        story.release()
        #expect(story.registry.ids["base/dockerfile"] != nil)
        #expect(story.lines.last == "end: stage app/RUN1: exit code 1")
    }

    @Test func `a build that is stopped does not wait for a postponed failure`() {
        var story = Teller(Self.project(), retries: 1)
        story.failing[Self.early[1]] = "exit code 1"
        story = Self.held(story)
        story.send(.cancelled(.user))
        #expect(story.outcome?.failure != nil)
    }
}
