// Layers that nobody gives any more while a build stands on them: they are made again, with all that was made on them.
import Digests
import MeshSimulation
import Reports
import Solver
import Stages
import Testing

@Suite struct `A layer that is lost` {
    /// The last order that was held back misses one of its input layers, counted from the lowest.
    private static func miss(_ story: inout Teller, layer number: Int = 0) {
        guard case .run(let jobs, let orders) = story.held.last else { return }
        let layer = orders[0].parent.layers[number]
        story.send(.jobFailed(jobs[0], message: "nobody has it", .missed(layer.diffID)))
    }

    @Test func `is made again, and so is each on top of it`() {
        var story = Teller(DrawnProject(.unstaged("app", .base("alpine"), .run("a"), .run("b"), .run("c"))))
        let last = "run app/RUN3 on alpine+2"
        story.heldBack = [last]
        story.tell()
        Self.miss(&story)
        let before = story.lines.count
        // A layer may be missed once by chance.
        #expect(story.lines.last == last)
        Self.miss(&story)
        story.release()
        let runs = story.lines.dropFirst(before).filter { $0.hasPrefix("run") }
        #expect(runs == ["run app/RUN1 on alpine", "run app/RUN2 on alpine+1", last])
        #expect(story.lines.last == "end: done")
    }

    @Test func `of a staged image is made again with all on top of it, while its first publication goes on`() {
        var story = Teller(
            DrawnProject(.staged("app", .base("alpine"), .run("a"), .config("ENV"), .run("b"), .run("c"))))
        let last = "run app/RUN4 on alpine+2"
        story.heldBack = [last, "publish app/RUN1 of alpine+1"]
        story.tell()
        Self.miss(&story)
        let before = story.lines.count
        Self.miss(&story)
        let runs = story.lines.dropFirst(before).filter { $0.hasPrefix("run") }
        #expect(runs == ["run app/RUN1 on alpine", "run app/RUN3 on alpine+1", last])
        story.release()
        #expect(story.lines.last == "end: done")
        #expect(story.orders["app/RUN3"]?.parent.layers.isEmpty == true)
    }

    private static func waitingOnSixLayers(keepsGoing: Bool = false) -> Teller {
        let project = DrawnProject(
            .unstaged(
                "app", .base("alpine"), .run("a"), .run("b"), .run("c"), .run("d"), .run("e"), .run("f"), .run("g")))
        var story = Teller(project, keepsGoing: keepsGoing)
        story.heldBack = ["run app/RUN7 on alpine+6"]
        story.tell()
        return story
    }

    /// While eviction goes on, each attempt may report another layer.
    @Test(arguments: [[3, 1, 2, 0, 0], [0, 1, 2, 3, 4, 5, 0], [5, 5, 4, 4, 3, 3, 2, 2, 1, 1, 0, 0]])
    func `is rebuilt when more layers are missing than a stage has attempts`(missed: [Int]) {
        var story = Self.waitingOnSixLayers()
        for number in missed { Self.miss(&story, layer: number) }
        story.release()
        #expect(story.lines.count { $0 == "run app/RUN1 on alpine" } == 2)
        #expect(story.lines.last == "end: done")
    }

    @Test(arguments: [false, true])
    func `after every rebuild fails the build`(keepsGoing: Bool) {
        var story = Self.waitingOnSixLayers(keepsGoing: keepsGoing)
        for _ in 0..<11 { Self.miss(&story) }
        #expect(story.outcome == nil)
        Self.miss(&story)
        #expect(story.outcome?.failure == "stage app/RUN7: nobody has it")
    }

    @Test func `is not one that was missed twice, and had in between`() {
        var story = Teller(DrawnProject(.unstaged("app", .base("alpine"), .run("a"), .run("b"), .run("c"))))
        let (second, last) = ("run app/RUN2 on alpine+1", "run app/RUN3 on alpine+2")
        story.heldBack = [second, last]
        story.tell()
        Self.miss(&story)
        guard case .run(let jobs, _) = story.held.last else {
            Issue.record("the stage is not tried again")
            return
        }
        let layer = LayerID(diffID: BlobDigest(of: [1]), byteCount: 1)
        story.send(.ran(jobs[0], StageResult(layer: layer, pulledFrom: nil, duration: .seconds(1))))
        Self.miss(&story)
        let runs = story.lines.filter { $0.hasPrefix("run") }
        #expect(runs == ["run app/RUN1 on alpine", second, second, last, last])
    }
}
