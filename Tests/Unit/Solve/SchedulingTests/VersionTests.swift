// Work goes only to nodes that take its version, and holds up no other work while it waits.

import Testing

@testable import Scheduling

@Suite struct `Placement by version` {
    private func mesh(_ versions: ClosedRange<UInt32>..., slots: Int = 1) -> SteppedBuild {
        var stepped = SteppedBuild(nodes: 0, slots: 0)
        for (node, versions) in versions.enumerated() {
            stepped.send(.nodeJoined(NodeID(UInt32(node)), .init(run: slots, transfer: 0, versions: versions)))
        }
        return stepped
    }

    @Test func `new work waits for the new node, and old work passes it`() {
        var stepped = mesh(1...1, 1...2)
        let first = stepped.add(StageWork(expected: 9, version: 2))
        let second = stepped.add(StageWork(expected: 8, version: 2))
        let old = stepped.add(StageWork(expected: 1))
        stepped.tell()
        #expect(stepped.assigned == [first, old] && stepped.nodes == [1, 0])
        stepped.report(1)
        #expect(stepped.assigned == [first])
        #expect(stepped.scheduler.unsupportedStage(of: stepped.build) == nil)
        stepped.report(0)
        #expect(stepped.assigned == [second] && stepped.nodes == [1])
    }

    @Test func `work that no node takes is named, and runs when one joins`() {
        var stepped = mesh(1...1)
        let new = stepped.add(StageWork(version: 2))
        stepped.tell()
        let unsupported = stepped.scheduler.unsupportedStage(of: stepped.build)
        #expect(stepped.running.isEmpty && unsupported?.stage == new && unsupported?.version == 2)
        stepped.send(.nodeJoined(NodeID(0), .init(run: 1, transfer: 0, versions: 1...2)))
        #expect(stepped.assigned == [new])
    }

    @Test func `work goes to a node with its capabilities, and a shard ends before it`() {
        var stepped = SteppedBuild(nodes: 0, slots: 0)
        stepped.send(.nodeJoined(NodeID(0), .init(run: 1, transfer: 0, capabilities: 1)))
        let plain = stepped.add(StageWork())
        let needy = stepped.add(StageWork(chainable: true, capabilities: 2), [plain])
        stepped.tell()
        #expect(stepped.assigned == [plain])
        stepped.report(0)
        #expect(stepped.running.isEmpty && stepped.scheduler.unsupportedStage(of: stepped.build)?.stage == needy)
        stepped.send(.nodeJoined(NodeID(1), .init(run: 1, transfer: 0, capabilities: 3)))
        #expect(stepped.assigned == [needy] && stepped.nodes == [1])
    }

    @Test func `a fallback takes only the work that needs it`() {
        var stepped = SteppedBuild(nodes: 0, slots: 0)
        var fallback = Scheduler.NodeCapacity(run: 3, transfer: 0, versions: 0...0, capabilities: 5)
        fallback.fallbackCapabilities = 4
        stepped.send(.nodeJoined(NodeID(0), fallback))
        let stages = [0, 1, 6, 5].map { stepped.add(StageWork(version: 4, capabilities: $0)) }
        stepped.tell()
        #expect(stepped.assigned == [stages[3]])
        #expect(stepped.scheduler.unsupportedStage(of: stepped.build) == nil)
    }

    @Test func `a shard ends before a newer stage, and a standby takes only that`() {
        var stepped = mesh(1...1, 2...2)
        let old = stepped.add(StageWork())
        let new = stepped.add(StageWork(chainable: true, version: 2), [old])
        stepped.add(StageWork())
        stepped.tell()
        #expect(stepped.running.map(\.shard.count) == [1] && stepped.nodes == [0])
        stepped.finishNext()
        #expect(stepped.running.first { $0.shard[0] == new }?.node == NodeID(1))
    }

    @Test func `the version goes before the wish for the parent's node`() {
        var stepped = mesh(1...1, 2...2)
        let parent = stepped.add(StageWork())
        stepped.add(StageWork(place: .withParent, version: 2), [parent])
        stepped.tell()
        stepped.finishNext()
        #expect(stepped.nodes == [1])
    }

    @Test func `new work is neither recalled nor copied for an idle old node`() {
        var stepped = mesh(1...1, 1...2)
        stepped.add(StageWork(expected: 1, version: 2))
        stepped.tell()
        for _ in 0..<2 {
            stepped.now += 60_000_000_000
            stepped.send(.tick)
            #expect(stepped.effects.isEmpty)
            stepped.start()
        }
    }

    @Test(arguments: 1...50 as ClosedRange<UInt64>) func `a random graph ends with each stage on a node that takes it`(
        seed: UInt64
    ) {
        var random = SeededGenerator(seed: seed)
        let ranges: [ClosedRange<UInt32>] = [1...1, 1...2, 3...3]
        var stepped = mesh(ranges[0], ranges[1], ranges[2], slots: 1 + random.below(2))
        let versions = (0..<30).map { _ in UInt32(1 + random.below(3)) }
        for (number, version) in versions.enumerated() {
            let parents = number > 0 && random.chance(70) ? [StageIndex(Int32(random.below(number)))] : []
            stepped.add(StageWork(chainable: random.chance(50), version: version), parents)
        }
        stepped.tell()
        var done: [Int32] = []
        while let held = stepped.running.first {
            let newest = held.shard.map { versions[Int($0.raw)] }.max() ?? 0
            #expect(ranges[Int(held.node.raw)].contains(newest))
            done += held.shard.map(\.raw)
            stepped.finishNext()
        }
        #expect(done.sorted() == Array(0..<30))
    }
}
