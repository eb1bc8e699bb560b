// Work goes only to nodes that have its capabilities, and holds up no other work while it waits.

import Testing

@testable import Scheduling

@Suite struct `Placement by capability` {
    /// The second node stands by for the capability 2.
    private func meshWithStandby() -> SteppedBuild {
        var (stepped, standby) = (mesh(0), Scheduler.NodeCapacity(run: 1, transfer: 0))
        standby.isStandby = true
        standby.fallbackCapabilities = 2
        stepped.send(.nodeJoined(NodeID(1), standby))
        return stepped
    }

    private func mesh(_ capabilities: UInt32..., slots: Int = 1) -> SteppedBuild {
        var stepped = SteppedBuild(nodes: 0, slots: 0)
        for (node, capabilities) in capabilities.enumerated() {
            stepped.send(.nodeJoined(NodeID(UInt32(node)), .init(run: slots, transfer: 0, capabilities: capabilities)))
        }
        return stepped
    }

    @Test func `work waits for the node that can run it, and other work passes it`() {
        var stepped = mesh(0, 2)
        let first = stepped.add(StageWork(expected: 9, capabilities: 2))
        let second = stepped.add(StageWork(expected: 8, capabilities: 2))
        let plain = stepped.add(StageWork(expected: 1))
        stepped.tell()
        #expect(stepped.assigned == [first, plain] && stepped.nodes == [1, 0])
        stepped.report(1)
        #expect(stepped.assigned == [first])
        #expect(stepped.scheduler.unsupportedStage(of: stepped.build) == nil)
        stepped.report(0)
        #expect(stepped.assigned == [second] && stepped.nodes == [1])
    }

    @Test func `work that no node takes is named, and runs when one joins`() {
        var stepped = mesh(0)
        let needy = stepped.add(StageWork(capabilities: 2))
        stepped.tell()
        let unsupported = stepped.scheduler.unsupportedStage(of: stepped.build)
        #expect(stepped.running.isEmpty && unsupported?.stage == needy)
        stepped.send(.nodeJoined(NodeID(0), .init(run: 1, transfer: 0, capabilities: 2)))
        #expect(stepped.assigned == [needy])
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
        var fallback = Scheduler.NodeCapacity(run: 3, transfer: 0, capabilities: 5)
        fallback.isStandby = true
        fallback.fallbackCapabilities = 4
        stepped.send(.nodeJoined(NodeID(0), fallback))
        let stages = [0, 1, 6, 5].map { stepped.add(StageWork(capabilities: $0)) }
        stepped.tell()
        #expect(stepped.assigned == [stages[3]])
        #expect(stepped.scheduler.unsupportedStage(of: stepped.build) == nil)
    }

    @Test func `a shard ends before a stage for the standby, which takes only that`() {
        var stepped = meshWithStandby()
        let plain = stepped.add(StageWork())
        let needy = stepped.add(StageWork(chainable: true, capabilities: 2), [plain])
        stepped.add(StageWork())
        stepped.tell()
        #expect(stepped.running.map(\.shard.count) == [1] && stepped.nodes == [0])
        stepped.finishNext()
        #expect(stepped.running.first { $0.shard[0] == needy }?.node == NodeID(1))
    }

    @Test func `a capability goes before the wish for the parent's node`() {
        var stepped = meshWithStandby()
        let parent = stepped.add(StageWork())
        stepped.add(StageWork(place: .withParent, capabilities: 2), [parent])
        stepped.tell()
        stepped.finishNext()
        #expect(stepped.nodes == [1])
    }

    @Test func `work is neither recalled nor copied for an idle node that cannot run it`() {
        var stepped = mesh(0, 2)
        stepped.add(StageWork(expected: 1, capabilities: 2))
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
        let sets: [UInt32] = [1, 3, 4]
        var stepped = mesh(sets[0], sets[1], sets[2], slots: 1 + random.below(2))
        let needs = (0..<30).map { _ in UInt32(1 << random.below(3)) }
        for (number, need) in needs.enumerated() {
            let parents = number > 0 && random.chance(70) ? [StageIndex(Int32(random.below(number)))] : []
            stepped.add(StageWork(chainable: random.chance(50), capabilities: need), parents)
        }
        stepped.tell()
        var done: [Int32] = []
        while let held = stepped.running.first {
            #expect(held.shard.allSatisfy { needs[Int($0.raw)] & sets[Int(held.node.raw)] != 0 })
            done += held.shard.map(\.raw)
            stepped.finishNext()
        }
        #expect(done.sorted() == Array(0..<30))
    }
}
