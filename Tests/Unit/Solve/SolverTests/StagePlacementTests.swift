// Where stages go while several nodes are free: to one that has what they are built on.
import Digests
import MeshSimulation
import Scheduling
import Solver
import Stages
import Testing

@Suite struct `A stage goes where` {
    @Test func `its parent was made, and not where that is published`() throws {
        let count = 8
        var project = DrawnProject(.staged("app", .base("alpine")))
        for step in 0..<count { project.images[0].stages.append(.run("\(step)")) }
        var story = try TwoNodes(project, steps: [])
        for step in 0..<count {
            try #require(story.shards.count == step + 1)
            story.make(story.shards[step][0])
        }
        #expect(story.outcome?.failure == nil)
        #expect(Set(story.shards.map { $0[0].node }).count == 1)
    }

    @Test(arguments: [UInt32(1), 2]) func `an earlier build made what is below it`(node: UInt32) throws {
        let project = DrawnProject(.unstaged("app", .base("alpine"), .run("install"), .run("make")))
        let installed = LayerID(diffID: BlobDigest(of: [7]), byteCount: 1 << 30)
        let story = try TwoNodes(project, steps: []) { steps in
            let step = StepRecord(layer: installed, on: .anything)
            return [StepCandidate(step, as: steps[0], at: .node(Scheduler.NodeID(node)))]
        }
        #expect(story.shards.map { $0.map(\.node) } == [[Scheduler.NodeID(node)]])
    }
}
