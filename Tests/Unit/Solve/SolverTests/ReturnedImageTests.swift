// Builds whose images are returned instead of published.
import MeshSimulation
import Solver
import Testing

@Suite struct `A returned image` {
    private static let project = DrawnProject(.unstaged("app", .base("alpine"), .run("make")))

    @Test func `is assembled and delivered, and nothing is written to a repo`() {
        var story = Teller(Self.project, isPublished: false)
        #expect(story.tell().suffix(3) == ["assemble alpine+1", "deliver 1", "end: done"])
        #expect(story.registry.tags.isEmpty && story.outcome?.records.isEmpty == true)
    }

    @Test(arguments: [(1, "end: done"), (2, "end: no node has it")])
    func `is built again when an output misses a layer, while retries are left`(losses: Int, end: String) {
        var story = Teller(Self.project, retries: 1, isPublished: false)
        story.losses = losses
        #expect(story.tell().last == end)
        #expect(story.layerCount == 2)
    }

    @Test func `is not built again after another failure of an output`() {
        var story = Teller(Self.project, retries: 3, isPublished: false)
        story.failing["deliver 1"] = "denied"
        #expect(story.tell().last == "end: denied")
        #expect(story.lines.count { $0 == "deliver 1" } == 1)
    }
}
