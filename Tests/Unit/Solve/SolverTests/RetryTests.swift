// Builds that start over inside the machine: after a broken stage, and after layers were lost.
import MeshSimulation
import Reports
import Scheduling
import Solver
import Stages
import Testing

@Suite struct `A build that may start over` {
    let app = DrawnProject(.unstaged("app", .base("alpine"), .run("make")))
    let retrying = "warning: retrying the build without the rejected or lost stages"

    @Test func `builds a reused stage again that can't be delivered`() {
        var first = Teller(app)
        first.tell()
        var story = Teller(app, first.registry, retries: 3)
        story.broken = ["app/dockerfile"]
        #expect(
            story.tell().dropFirst(5) == [
                "keep app", "reject broken", retrying, "list", "name app", "lower app", "remember app",
                "run app/RUN1 on alpine", "publish app/dockerfile of alpine+1", "published app/dockerfile @1002",
                "done app", "keep app!", "end: done",
            ])
    }

    @Test func `does not when no stage was broken`() {
        var story = Teller(app, retries: 3)
        story.failing["run app/RUN1 on alpine"] = "exit code 1"
        #expect(story.tell().suffix(2) == ["reject broken", "end: stage app/RUN1: exit code 1"])
    }

    @Test func `gives up after its retries, and says what to look for`() {
        var story = Teller(app, retries: 2)
        story.heldBack = ["reject broken"]
        story.broken = ["app/dockerfile"]
        story.tell()
        for _ in 0..<3 { story.send(.rejected(true)) }
        #expect(story.lines.count { $0 == retrying } == 2)
        #expect(story.outcome?.failure?.hasPrefix("image blobs went missing after each of 3 build attempts") == true)
    }

    @Test func `waits for the answers of the failed round`() {
        var two = app
        two.images.append(.unstaged("slow", .base("alpine"), .run("slow")))
        var story = Teller(two, retries: 3)
        story.heldBack = ["lower slow"]
        story.failing["run app/RUN1 on alpine"] = "a layer is missing"
        story.broken = ["app/dockerfile"]
        #expect(story.tell().last == "reject broken")
        story.failing = [:]
        story.release()
        #expect(story.lines.count { $0 == retrying } == 1 && story.lines.last == "end: done")
    }

    @Test func `can be stopped between two rounds`() {
        var story = Teller(app, retries: 3)
        story.heldBack = ["reject broken"]
        story.broken = ["app/dockerfile"]
        story.tell()
        story.send(.cancelled(.user))
        story.release()
        #expect(story.outcome?.failure != nil && !story.lines.contains(retrying))
    }

    @Test func `goes on with the nodes that are left, and ignores jobs of the round before`() throws {
        let project = DrawnProject(.unstaged("app", .base("alpine"), .run("a"), .run("b"), .run("c")))
        var story = try TwoNodes(project, steps: [], retries: 1)
        let old = try #require(story.shards.first)
        story.make(old[0])
        story.send(.ran(old[1], StageResult(layer: nil, pulledFrom: nil, duration: .zero)))
        story.lose(old[0].node)
        let new = try #require(story.shards.dropFirst().first)
        #expect(new.count == 3 && new[0].node != old[0].node)
        story.send(.jobFailed(old[0], message: "late", .failed))
        for job in new { story.make(job) }
        #expect(try #require(story.outcome).failure == nil)
    }
}
