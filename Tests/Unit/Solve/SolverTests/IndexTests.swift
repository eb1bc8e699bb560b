// When the solver asks for the index of an image with several platforms, and what it does with the answer.
import Digests
import Images
import MeshSimulation
import Reports
import Scheduling
import Solver
import Stages
import Testing

/// `app` for arm64 and amd64, in this order, and `tool` for amd64 only.
private func build(
    _ registry: Registry = Registry(), mode: BuildRequest.Mode = .build, keepsGoing: Bool = false, retries: Int = 0
) -> Teller {
    let project = DrawnProject(
        .staged("arm", .base("alpine"), .run("for arm")), .staged("amd", .base("alpine"), .run("for amd")),
        .staged("tool", .base("alpine"), .run("one"), .run("two")))
    let targets = [("app", "arm64"), ("app", "amd64"), ("tool", "amd64")].map { name, architecture in
        var target = BuildTarget(
            name: name, platform: Platform(os: "linux", architecture: architecture), needs: [], isFinal: true,
            configType: .staged, hasEarlySteps: false)
        target.showsPlatform = true
        return target
    }
    var story = Teller(project, registry)
    let request = BuildRequest(
        targets: targets, mode: mode, keepsGoing: keepsGoing, retries: retries, repo: DrawnProject.repo,
        beganAt: project.request().beganAt)
    let node = NodeArrival(id: BuildMachine.ownNode, name: "", capacity: .init(run: 8, transfer: 8), worker: NoWorker())
    story.machine = BuildMachine(request, nodes: [node], now: Scheduler.Moment(nanoseconds: 0))
    return story
}

@Suite struct `Indexes of platforms` {
    private let built: Teller
    /// The line of the request for `app`'s index.
    private let request: String

    init() throws {
        var story = build()
        story.tell()
        built = story
        request = try #require(story.lines.first { $0.hasPrefix("index") })
    }

    /// The registry after the first build, without the index.
    private var stagesOnly: Registry {
        var registry = built.registry
        registry.tags.removeAll { StageID(tag: $0) == nil }
        return registry
    }

    @Test func `an image with two platforms gets one index and one record, and an image with one gets no index`() throws
    {
        let (amd, arm) = (
            try #require(built.registry.ids["amd [linux/amd64]/RUN1"]),
            try #require(built.registry.ids["arm [linux/arm64]/RUN1"])
        )
        #expect(
            built.lines.filter { $0.hasPrefix("index") }
                == ["index linux/amd64@\(amd.timestamp) linux/arm64@\(arm.timestamp)"])
        let records = try #require(built.outcome?.records)
        #expect(records.map(\.name) == ["app", "tool"])
        #expect(records[0].facts.tag == JoinedHash.sha3([amd.description, arm.description]))
        #expect(records[0].platforms.map(\.facts.id) == [amd, arm])
        #expect(records[1].facts.id == built.registry.ids["tool [linux/amd64]/RUN2"] && records[1].platforms.isEmpty)
        #expect(built.lines.contains("done app [linux/arm64]") && built.lines.contains("done tool [linux/amd64]"))
        #expect(built.lines.suffix(2) == ["keep app! tool!", "end: done"])
    }

    @Test func `an existing index is reused, and a written one makes the build count as new`() {
        var (again, withoutIndex) = (build(built.registry), build(stagesOnly))
        #expect(
            again.tell().filter { $0.contains("app/index") || $0.hasPrefix("keep") } == [
                "reused app/index @0", "keep app tool",
            ])
        #expect(
            withoutIndex.tell().filter { $0.contains("app/index") || $0.hasPrefix("keep") } == [
                "published app/index @0", "keep app! tool!",
            ])
    }

    @Test func `the build waits for the index, unless it is stopped`() {
        var story = build()
        story.heldBack = [request]
        story.tell()
        #expect(story.outcome == nil && story.lines.contains("done tool [linux/amd64]"))
        var stopped = story
        story.release()
        #expect(story.outcome?.records.count == 2 && story.outcome?.failure == nil)
        stopped.send(.cancelled(.user))
        #expect(stopped.outcome?.failure == "stopped by the user")
        #expect(stopped.outcome?.records.map(\.name) == ["tool"])
    }

    @Test func `a check reports a missing index, and gives no record of its image`() {
        var (whole, lacking) = (build(built.registry, mode: .check), build(stagesOnly, mode: .check))
        whole.tell()
        #expect(whole.outcome?.missing == [] && whole.outcome?.records.count == 2)
        lacking.tell()
        #expect(lacking.outcome?.missing.map(\.title.description) == ["app/index"])
        #expect(lacking.outcome?.records.map(\.name) == ["tool"])
        #expect(lacking.registry.tags == stagesOnly.tags)
    }

    @Test func `a dry run asks for no index`() {
        var story = build(stagesOnly, mode: .plan(expandsAll: false))
        #expect(!story.tell().contains { $0.contains("index") })
        #expect(story.outcome?.images.count { $0.published != nil } == 3)
    }

    @Test func `a build that keeps going publishes the index unless one of its platforms fails`() {
        var (other, own) = (build(keepsGoing: true), build(keepsGoing: true))
        other.failing = ["run tool [linux/amd64]/RUN1 on alpine": "no"]
        #expect(other.tell().contains("published app/index @0"))
        #expect(other.outcome?.records.map(\.name) == ["app"])
        own.failing = ["run arm [linux/arm64]/RUN1 on alpine": "no"]
        #expect(!own.tell().contains { $0.contains("index") })
        #expect(own.outcome?.records.map(\.name) == ["tool"])
    }

    @Test(arguments: [false, true]) func `an index that can't be written fails the build`(keepsGoing: Bool) {
        var story = build(keepsGoing: keepsGoing)
        story.failing = [request: "denied"]
        #expect(!story.tell().contains { $0.hasPrefix("keep") })
        #expect(story.outcome?.failure == "the index of image app: denied")
        if keepsGoing { #expect(story.outcome?.records.map(\.name) == ["tool"]) }
    }

    @Test func `a broken stage is built again, and gets a new index`() throws {
        var story = build(stagesOnly, retries: 1)
        story.failing = [request: "a stage is gone"]
        story.broken = ["arm [linux/arm64]/RUN1"]
        story.tell()
        let (old, new) = (try #require(built.outcome?.records.first), try #require(story.outcome?.records.first))
        #expect(story.outcome?.failure == nil && new.facts.tag != old.facts.tag)
        #expect(
            new.platforms.map(\.facts.id) == [old.platforms[0].facts.id, story.registry.ids["arm [linux/arm64]/RUN1"]])
    }
}
