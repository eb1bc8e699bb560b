// Stages with input records: which variant of a digest a build reuses, copies or publishes.
import Digests
import MeshSimulation
import Reports
import Solver
import Stages
import Testing

@Suite struct `Stages with input records` {
    static let kinds = [false, true]

    private func app(staged: Bool, _ input: String?, base: String? = nil, ignoresCache: Bool = false) -> DrawnProject {
        var image = DrawnImage.unstaged("app", .base("alpine"), .run("make"), .run("test"))
        image.isStaged = staged
        image.hiddenInput = input
        image.baseInput = base
        image.ignoresCache = ignoresCache
        return DrawnProject(image)
    }

    private func built(_ project: DrawnProject, _ registry: Registry = Registry()) -> Teller {
        var story = Teller(project, registry)
        story.tell()
        #expect(story.lines.last == "end: done")
        return story
    }

    @Test(arguments: kinds) func `get a later tag of the same digest when an input changed`(staged: Bool) throws {
        let first = built(app(staged: staged, "a"))
        let second = built(app(staged: staged, "b"), first.registry)
        let (old, new) = (try #require(first.image), try #require(second.image))
        #expect(new.digest == old.digest && new.timestamp > old.timestamp)
        for (input, id) in [("a", old), ("b", new)] {
            let warm = built(app(staged: staged, input), second.registry)
            #expect(warm.image == id && warm.publications.isEmpty)
            #expect(warm.lines.count { $0.hasPrefix("reused") } == (staged ? 2 : 1))
        }
    }

    @Test(arguments: kinds) func `are not merged in one build when only their records differ`(staged: Bool) {
        var project = app(staged: staged, "web")
        project.images += app(staged: staged, "api").images + app(staged: staged, "web").images
        for (number, name) in ["web", "api", "twin"].enumerated() { project.images[number].name = name }
        let ids = built(project).outcome?.records.map(\.facts.id) ?? []
        #expect(ids.count == 3 && Set(ids.map(\.digest)).count == 1)
        #expect(ids[0] != ids[1] && ids[0] == ids[2])
    }

    @Test(arguments: kinds) func `go before an older stage without a record`(staged: Bool) {
        let plain = built(app(staged: staged, nil))
        var outdated = Teller(app(staged: staged, "a"), plain.registry)
        outdated.outdatedCommits = ["c0ffee"]
        outdated.tell()
        #expect(outdated.lines.contains("verify at c0ffee") && outdated.image != plain.image)
        let warm = built(app(staged: staged, "a"), outdated.registry)
        #expect(warm.image == outdated.image && !warm.lines.contains("verify at c0ffee"))
    }

    @Test(arguments: kinds) func `give way to a stage without one whose commit had the same inputs`(staged: Bool) {
        let plain = built(app(staged: staged, nil))
        let warm = built(app(staged: staged, "a"), plain.registry)
        #expect(warm.image == plain.image && warm.lines.contains("verify at c0ffee"))
        #expect(warm.publications.isEmpty)
    }

    @Test func `check a stage without one for each image that could reuse it`() {
        var project = app(staged: false, "a")
        project.images += project.images
        project.images[1].name = "twin"
        let warm = built(project, built(app(staged: false, nil)).registry)
        #expect(warm.lines.count { $0 == "verify at c0ffee" } == 2)
    }

    @Test func `are found again with the record that expansion refined`() {
        let first = built(app(staged: false, "a", base: "trigger"))
        let warm = built(app(staged: false, "a", base: "trigger"), first.registry)
        #expect(
            warm.lines == [
                "list", "name app", "describe @1001", "lower app", "reused app/dockerfile @1001", "done app",
                "keep app", "end: done",
            ])
        var check = Teller(app(staged: false, "a", base: "trigger"), first.registry, mode: .check)
        #expect(check.tell().contains("reused app/dockerfile @1001"))
        check = Teller(app(staged: false, "a", base: "other"), first.registry, mode: .check)
        #expect(check.tell().contains("missing app/dockerfile"))
    }

    @Test(arguments: kinds) func `are superseded by each build that ignores the cache`(staged: Bool) throws {
        var last = built(app(staged: staged, "a"))
        for _ in 0..<2 {
            var fresh = Teller(app(staged: staged, "a", ignoresCache: true), last.registry)
            fresh.steps = last.steps
            fresh.tell()
            #expect(fresh.orders.values.map(\.ignoresCache) == [true, true])
            let (old, new) = (try #require(last.image), try #require(fresh.image))
            let record = InputRecord(labels: fresh.registry.labels[new] ?? [:], of: new.digest)
            #expect(record?.supersedes == old.timestamp)
            #expect(built(app(staged: staged, "a"), fresh.registry).image == new)
            last = fresh
        }
    }

    @Test func `are copied from a secondary repo only when they match and the own repo has no match`() {
        let other = built(app(staged: false, "b"), built(app(staged: false, "a")).registry).registry
        var story = Teller(app(staged: false, "b"), Registry(time: 5_000))
        story.secondaries = [other]
        #expect(
            story.tell().dropFirst(2).prefix(4) == [
                "inspect @1001 in 1", "inspect @1002 in 1", "adopt @1002 from 1", "reused app/dockerfile @1002",
            ])
        story = Teller(app(staged: false, "b"), built(app(staged: false, "b"), Registry(time: 5_000)).registry)
        story.secondaries = [other]
        #expect(story.tell().dropFirst(2).prefix(2) == ["describe @5001", "reused app/dockerfile @5001"])
    }

    @Test func `are built when the copy from a secondary repo fails`() {
        var story = Teller(app(staged: false, "a"), Registry(time: 5_000))
        story.secondaries = [built(app(staged: false, "a")).registry]
        story.failing["adopt @1001 from 1"] = ""
        #expect(story.tell().contains("published app/dockerfile @5001"))
    }
}

extension Teller {
    /// The tag of the last image.
    var image: StageID? { outcome?.records.last?.facts.id }
}
