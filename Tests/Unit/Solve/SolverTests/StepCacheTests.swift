// What a build makes of the nodes' step caches, and of nodes that are too old for a step.
import Digests
import MeshSimulation
import Reports
import Scheduling
import Solver
import Stages
import Testing

@Suite struct `Step caches` {
    @Test func `that a worker hit are reported as cached`() throws {
        var story = Teller(DrawnProject(.unstaged("app", .base("alpine"), .run("a"))))
        story.heldBack = ["run app/RUN1 on alpine"]
        story.tell()
        guard case .run(let jobs, _)? = story.held.first else { throw CancellationError() }
        #expect(!story.lines.contains("remembered app/RUN1"))
        story.send(.ran(jobs[0], StageResult(layer: nil, pulledFrom: nil, duration: .zero, isCached: true)))
        #expect(story.lines.contains("remembered app/RUN1") && story.lines.last == "end: done")
    }

    @Test(arguments: [([0, 0], 0), ([0, 5], 1), ([7, 5], 0)] as [([Int64], Int)])
    func `that differ give the layer that was refreshed last`(times: [Int64], winner: Int) throws {
        let layers = [1, 2].map { LayerID(diffID: BlobDigest(of: [$0]), byteCount: 1) }
        let story = try TwoNodes(DrawnProject(.unstaged("app", .run("a"))), steps: []) { digests in
            times.indices.map { node in
                let step = StepRecord(layer: layers[node], on: .chain(nil), refreshedAt: times[node])
                return StepCandidate(step, as: digests[0], at: .node(Scheduler.NodeID(UInt32(node + 1))))
            }
        }
        #expect(story.shards.isEmpty && story.published.map(\.content.layers) == [[layers[winner]]])
    }
}
