// Placement on nodes of different sizes, and on nodes that other clients keep busy.
import Testing

@testable import Scheduling

@Suite struct `Placement by capacity` {
    /// Node 2 is the large one.
    private func mesh() -> SteppedBuild {
        var stepped = SteppedBuild(nodes: 2, slots: 1, memory: 100)
        stepped.send(.nodeJoined(NodeID(2), .init(run: 1, transfer: 1, memory: 400)))
        return stepped
    }

    @Test func `waits for a large node as long as there is one`() {
        var stepped = mesh()
        for _ in 0..<3 { stepped.add(StageWork(memory: 200)) }
        stepped.tell()
        #expect(stepped.nodes == [2])
        stepped.finishNext()
        #expect(stepped.nodes == [2])
        stepped.send(.nodeLeft(NodeID(2), .lost))
        #expect(stepped.nodes.dropFirst().sorted() == [0, 1])
    }

    @Test func `moves a stage that ran out of memory to a larger node`() {
        var stepped = mesh()
        let stage = stepped.add(StageWork())
        stepped.tell()
        #expect(stepped.nodes == [0])
        let found = [400, 100].map { stepped.scheduler.requireMemory(above: $0, for: stage, of: BuildID(0)) }
        #expect(found == [false, true])
        stepped.report(0, .failed(retryable: true))
        #expect(stepped.nodes == [2])
    }

    @Test func `stays on the busy node that holds a slot`() {
        var stepped = SteppedBuild(nodes: 0, slots: 0)
        for node: UInt32 in 0..<2 { stepped.send(.nodeJoined(NodeID(node), .init(run: 2, transfer: 0, busy: 2))) }
        let first = stepped.add(StageWork(home: NodeID(0)))
        stepped.add(StageWork(home: NodeID(1)), [first])
        stepped.tell()
        stepped.finishNext()
        #expect(stepped.nodes == [0])
    }

    @Test func `counts as backlog only ready stages that need a slot`() {
        var stepped = SteppedBuild(slots: 2)
        for _ in 0..<5 {
            let parent = stepped.add(StageWork())
            stepped.add(StageWork(), [parent])
            stepped.add(StageWork(slot: .transfer))
        }
        stepped.tell()
        #expect(stepped.scheduler.demand(of: stepped.build).backlog == 3)
    }
}
