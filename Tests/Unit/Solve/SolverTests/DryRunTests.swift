// A dry run of the build machine: what it says a build would do, and that it does none of it.
import Digests
import MeshSimulation
import Projects
import Solver
import Stages
import Testing

@Suite struct `A dry run` {
    /// Two chains; the second reads the first.
    let app = DrawnProject(
        .unstaged(
            "app", .base("golang"), .run("a"), .run("b"), .base("alpine"), .run("c"), .copy("d", from: 2), .config("e"))
    )

    private func built(_ project: DrawnProject) -> Teller {
        var story = Teller(project)
        story.tell()
        return story
    }

    private func plan(
        _ project: DrawnProject, _ registry: Registry = Registry(), steps: [StageDigest: StepRecord] = [:],
        expandsAll: Bool = false
    ) -> [SolvedImage] {
        var story = Teller(project, registry, mode: .plan(expandsAll: expandsAll))
        story.steps = steps
        let changes = story.tell().filter { line in
            ["run ", "publish ", "describe ", "adopt ", "keep"].contains { line.hasPrefix($0) }
        }
        #expect(changes == [] && story.lines.last == "end: done")
        return story.outcome?.images ?? []
    }

    private func cached(_ titles: String..., of story: Teller) -> [StageDigest: StepRecord] {
        story.steps.filter { step in titles.contains { story.orders["app/\($0)"]?.digest == step.key } }
    }

    @Test func `runs every step where nothing is cached`() {
        #expect(plan(app).first?.fates == [.base, .run, .run, .base, .run, .run, .config, .config])
    }

    @Test func `runs a step that was cached on other layers`() {
        let steps = cached("RUN4", of: built(app)).mapValues {
            StepRecord(layer: $0.layer, on: .chain(BlobDigest(of: [1])))
        }
        #expect(steps.count == 1 && plan(app, steps: steps).first?.fates[4] == .run)
    }

    @Test func `does not need what only a cached step reads`() {
        let fates = plan(app, steps: cached("RUN4", "COPY5", of: built(app))).first?.fates
        #expect(fates == [.base, .unneeded, .unneeded, .base, .remembered, .remembered, .config, .config])
    }

    @Test func `runs a cached step whose parent is not cached`() {
        let fates = plan(app, steps: cached("COPY5", of: built(app))).first?.fates
        #expect(fates == [.base, .run, .run, .base, .run, .run, .config, .config])
    }

    @Test func `builds a shared step, and a whole image, once`() {
        let images = plan(
            DrawnProject(
                .unstaged("a", .base("alpine"), .run("make")), .unstaged("b", .base("alpine"), .run("make"), .run("b")),
                .unstaged("c", .base("alpine"), .run("make"))))
        #expect(images[1].fates == [.base, .same(StageIndex(image: 0, number: 1)), .run, .config])
        #expect(images[2].fates.last == .same(StageIndex(image: 0, number: 2)))
    }

    @Test func `reuses the stages that the repo has, and has no digest for one that waits for a tag`() throws {
        let first = built(DrawnProject(.staged("app", .base("alpine"), .run("a"))))
        let id = try #require(first.registry.ids["app/RUN1"])
        let longer = DrawnProject(.staged("app", .base("alpine"), .run("a"), .run("b"), .run("c", begins: true)))
        let image = try #require(plan(longer, first.registry).first)
        #expect(image.fates == [.base, .reused(id), .run, .unnamed])
        #expect(image.waitsFor(3) == 2 && image.published == nil)
    }

    @Test func `does not open an image whose dependency is missing`() {
        var project = app
        project.images.append(.unstaged("top", .base("alpine"), .run("top")).needing(0, .imageName))
        #expect(plan(project).map(\.stages.isEmpty) == [false, true])
        #expect(plan(project, built(project).registry).map { $0.published != nil } == [true, true])
    }

    @Test func `expands a cache hit only on request`() throws {
        let registry = built(app).registry
        let id = try #require(registry.ids["app/dockerfile"])
        #expect(plan(app, registry).first?.fates == [.reused(id)])
        let image = try #require(plan(app, registry, expandsAll: true).first)
        #expect(image.stages.count == 8 && image.fates.last == .reused(id) && image.published?.id == id)
    }
}
