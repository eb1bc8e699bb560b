// Where a stage goes after failures that were not its own.
import Testing

@testable import Scheduling

@Suite struct `A retry` {
    private let failed = Scheduler.Outcome.failed(retryable: true)

    @Test func `visits every node before any a second time`() {
        var stepped = SteppedBuild(nodes: 4, slots: 1, limits: .init(attempts: 6))
        stepped.add(StageWork(bytes: 1 << 30), held: [NodeID(0): 1 << 30, NodeID(1): 1 << 30])
        stepped.tell()
        var visited: [UInt32] = []
        for _ in 0..<4 {
            visited += stepped.nodes
            stepped.report(0, failed)
        }
        #expect(visited.sorted() == [0, 1, 2, 3])
        #expect(stepped.running.count == 1)
    }

    /// Node 1 is busy, and the stage has failed twice on node 0.
    private func waiting() -> (SteppedBuild, StageIndex) {
        var stepped = SteppedBuild(nodes: 2, slots: 1)
        stepped.add(StageWork(place: .node(NodeID(1))))
        let stage = stepped.add(StageWork())
        stepped.tell()
        stepped.report(1, failed)
        #expect(stepped.nodes == [1, 0])
        stepped.report(1, failed)
        #expect(stepped.nodes == [1])
        return (stepped, stage)
    }

    @Test func `waits for a busy node after two failures, and holds up no other stage`() {
        var (stepped, stage) = waiting()
        let other = stepped.add(StageWork())
        stepped.tell()
        stepped.report(0)
        #expect(stepped.assigned == [other, stage] && stepped.nodes == [0, 1])
    }

    @Test func `stops waiting when that node drains`() {
        var (stepped, stage) = waiting()
        stepped.send(.nodeLeft(NodeID(1), .draining))
        #expect(stepped.assigned.last == stage && stepped.nodes == [1, 0])
    }

    @Test func `gets past more broken nodes than it has attempts, but not past one that keeps returning`() {
        var stepped = SteppedBuild(nodes: 6, slots: 1, limits: .init(attempts: 2))
        let stage = stepped.add(StageWork())
        stepped.tell()
        var failures = 0
        while let node = stepped.running.first?.node, failures < 20 {
            stepped.start()
            stepped.send(.nodeLeft(node, .draining))
            stepped.report(0, failed)
            failures += 1
            if failures >= 6, stepped.effects.isEmpty { stepped.send(.nodeJoined(node, .init(run: 1, transfer: 0))) }
        }
        #expect(failures == 6 + 2)
        #expect(stepped.effects.first == .failed(stepped.build, stage))
    }
}
