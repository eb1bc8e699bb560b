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

@Suite struct `A step that ignores the cache` {
    /// Both nodes are of version 1.
    private static func waiting() throws -> TwoNodes {
        var image = DrawnImage.unstaged("app", .base("alpine"), .run("a"))
        image.ignoresCache = true
        let story = try TwoNodes(DrawnProject(image), steps: [], versions: 1...1)
        #expect(story.shards.isEmpty)
        return story
    }

    @Test func `waits for a node of version 2`() throws {
        var story = try Self.waiting()
        let node = Scheduler.NodeID(3)
        let capacity = Scheduler.NodeCapacity(run: 1, transfer: 0, versions: 1...2)
        story.send(.nodeJoined(NodeArrival(id: node, name: "n3", capacity: capacity, worker: NoWorker())))
        #expect(story.shards.map { $0.map(\.node) } == [[node]])
    }

    @Test func `fails the build by name when none comes`() throws {
        var story = try Self.waiting()
        story.send(.tick, at: 1)
        #expect(story.outcome == nil)
        story.send(.tick, at: 10)
        #expect(story.outcome?.failure?.contains("app/RUN1 needs version 2 of the mesh protocol") == true)
    }
}
