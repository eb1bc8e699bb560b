// Stages with git files: which commit's stage a build reuses, copies or shares between its images.
import Digests
import MeshSimulation
import Reports
import Solver
import Stages
import Testing

@Suite struct `Stages with git files` {
    private func app(at commit: String, _ name: String = "app", text: String = "files") -> DrawnImage {
        var image = DrawnImage.staged(name, .base("alpine"), .copy(text))
        image.stages[1].hasGit = true
        image.head = MappingCommit(id: commit)
        image.hiddenInput = "a"
        return image
    }

    private func built(_ project: DrawnProject, _ registry: Registry = Registry(), ancestors: Set<String> = [])
        -> Teller
    {
        var story = Teller(project, registry)
        story.ancestors = ancestors
        #expect(story.tell().last == "end: done")
        return story
    }

    @Test func `of a sibling are built again under the same digest`() throws {
        let left = built(DrawnProject(app(at: "left")))
        let right = built(DrawnProject(app(at: "right")), left.registry)
        let (first, second) = (try #require(left.image), try #require(right.image))
        #expect(first.digest == second.digest && first != second)
        #expect(built(DrawnProject(app(at: "next")), right.registry, ancestors: ["right"]).image == second)
        #expect(built(DrawnProject(app(at: "merge")), right.registry, ancestors: ["left", "right"]).image == first)
    }

    @Test func `cost one question for all images, and none at the same commit`() {
        func project(_ commit: String) -> DrawnProject {
            DrawnProject(app(at: commit, "web", text: "web"), app(at: commit, "api", text: "api"))
        }
        let registry = built(project("old")).registry
        let later = built(project("new"), registry, ancestors: ["old"])
        #expect(later.lines.filter { $0.contains("ancestor") } == ["is old an ancestor of new"])
        #expect(later.publications.isEmpty)
        #expect(!built(project("old"), registry).lines.contains { $0.contains("ancestor") })
    }

    @Test func `are shared between images only at the same commits`() {
        let project = DrawnProject(app(at: "left", "web"), app(at: "right", "api"), app(at: "left", "twin"))
        let ids = built(project).outcome?.records.map(\.facts.id) ?? []
        #expect(ids.count == 3 && Set(ids.map(\.digest)).count == 1)
        #expect(ids[0] != ids[1] && ids[0] == ids[2])
    }

    @Test func `are copied from a secondary repo although a sibling has their digest here`() {
        var story = Teller(
            DrawnProject(app(at: "new")), built(DrawnProject(app(at: "sibling")), Registry(time: 5_000)).registry)
        story.secondaries = [built(DrawnProject(app(at: "old"))).registry]
        story.ancestors = ["old"]
        #expect(story.tell().contains("adopt @1001 from 1"))
        #expect(story.image?.timestamp == 1_001)
    }

    @Test func `of a sibling are missing to a check`() {
        var check = Teller(DrawnProject(app(at: "right")), built(DrawnProject(app(at: "left"))).registry, mode: .check)
        #expect(check.tell().contains("missing app/COPY1"))
    }

    @Test func `fail the build when git can't answer`() {
        var story = Teller(DrawnProject(app(at: "new")), built(DrawnProject(app(at: "old"))).registry)
        story.failing["is old an ancestor of new"] = "git is gone"
        #expect(story.tell().last == "end: git is gone")
    }
}
