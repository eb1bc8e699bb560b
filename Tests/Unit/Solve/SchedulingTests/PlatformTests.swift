// Work goes to native nodes, and is emulated only without one or where waiting is slower.

import Testing

@testable import Scheduling

@Suite struct `Placement by platform` {
    private let amd64: UInt32 = 1
    private let arm64: UInt32 = 2
    private let oneSecond: Int64 = 1_000_000_000

    private func node(_ native: UInt32, emulates: UInt32 = 0, slots: Int = 1, busy: Int = 0) -> Scheduler.NodeCapacity {
        var capacity = Scheduler.NodeCapacity(run: slots, transfer: 0, busy: busy)
        capacity.nativePlatforms = native
        capacity.emulatedPlatforms = emulates
        return capacity
    }

    private func mesh(_ nodes: Scheduler.NodeCapacity...) -> SteppedBuild {
        var stepped = SteppedBuild(nodes: 0, slots: 0)
        for (number, node) in nodes.enumerated() { stepped.send(.nodeJoined(NodeID(UInt32(number)), node)) }
        return stepped
    }

    /// Durations in seconds.
    private func work(_ platforms: UInt32, native: Int64 = 0, emulated: Int64 = 0) -> StageWork {
        var work = StageWork(expected: native * oneSecond, home: NodeID(0), chainable: true)
        work.platforms = platforms
        work.expectedEmulated = emulated * oneSecond
        return work
    }

    private func tick(_ stepped: inout SteppedBuild, at seconds: Int64) {
        stepped.now = seconds * oneSecond
        stepped.send(.tick)
    }

    @Test(arguments: [(0, 0), (1, 0), (0, 1)] as [(Int64, Int64)])
    func `without both durations a stage waits for the native node, and other platforms pass it`(
        native: Int64, emulated: Int64
    ) {
        var stepped = mesh(node(amd64, emulates: arm64, slots: 2), node(arm64))
        let arms = (0..<2).map { _ in stepped.add(work(arm64, native: native, emulated: emulated)) }
        let other = stepped.add(work(amd64))
        stepped.tell()
        stepped.start(0)
        tick(&stepped, at: 3600)
        #expect(stepped.assigned == [arms[0], other] && stepped.nodes == [1, 0])
        stepped.report(0)
        #expect(stepped.assigned == [other, arms[1]] && stepped.nodes == [0, 1])
    }

    @Test(arguments: [Scheduler.Departure.lost, .draining])
    func `stages are emulated when the native node leaves, until one joins`(departure: Scheduler.Departure) {
        var stepped = mesh(node(amd64, emulates: arm64), node(arm64))
        for _ in 0..<4 { stepped.add(work(arm64)) }
        stepped.tell()
        stepped.send(.nodeLeft(NodeID(1), departure))
        #expect(stepped.nodes == [1, 0])
        stepped.send(.nodeJoined(NodeID(2), node(arm64)))
        stepped.report(1)
        #expect(stepped.nodes == [1, 2])
    }

    @Test func `the first stage whose wait exceeds the cost of emulation is emulated, without its followers`() {
        var stepped = mesh(node(amd64, emulates: arm64), node(arm64))
        let heads = (0..<5).map { _ in stepped.add(work(arm64, native: 10, emulated: 35)) }
        for head in heads { stepped.add(work(arm64), [head]) }
        stepped.tell()
        stepped.start(0)
        tick(&stepped, at: 0)
        // They would wait 10, 20, 30 and 40 seconds; emulation costs 25.
        #expect(stepped.assigned == [heads[0], heads[3]] && stepped.nodes == [1, 0])
        #expect(stepped.running.map(\.shard.count) == [2, 1])
    }

    @Test(arguments: [(90, false), (110, true)] as [(Int64, Bool)])
    func `behind a stage that the native node emulates its emulated duration counts`(ahead: Int64, isEmulated: Bool) {
        let armV7: UInt32 = 4
        var stepped = mesh(node(amd64, emulates: arm64), node(arm64, emulates: armV7))
        stepped.add(work(armV7, native: 1, emulated: ahead))
        stepped.tell()
        stepped.start(0)
        stepped.add(work(arm64, native: 1, emulated: 101))
        stepped.tell()
        tick(&stepped, at: 0)
        #expect(stepped.nodes == (isEmulated ? [1, 0] : [1]))
    }

    @Test func `behind a stage of unknown duration the time already waited counts`() {
        var stepped = mesh(node(amd64, emulates: arm64), node(arm64))
        stepped.add(work(arm64))
        stepped.tell()
        stepped.start(0)
        stepped.add(work(arm64, native: 2, emulated: 12))
        stepped.tell()
        for seconds: Int64 in [0, 10] { tick(&stepped, at: seconds) }
        #expect(stepped.nodes == [1])
        tick(&stepped, at: 11)
        #expect(stepped.nodes == [1, 0])
    }

    @Test func `a shard behind other builds at the native node is recalled once emulation is faster`() {
        var stepped = mesh(node(amd64, emulates: arm64), node(arm64, busy: 5))
        let stage = stepped.add(work(arm64, native: 2, emulated: 12))
        stepped.tell()
        tick(&stepped, at: 10)
        #expect(stepped.nodes == [1] && stepped.effects.isEmpty)
        tick(&stepped, at: 11)
        let held = stepped.running.removeFirst()
        #expect(stepped.effects == [.recall(stepped.build, stage, held.node, held.attempt)])
        stepped.send(.returned(stepped.build, held.node, held.attempt))
        #expect(stepped.assigned == [stage] && stepped.nodes == [0])
    }

    @Test func `an emulated stage is overdue by its emulated duration`() {
        var stepped = mesh(node(amd64, emulates: arm64), node(amd64, emulates: arm64))
        stepped.add(work(arm64, native: 2, emulated: 20))
        stepped.tell()
        stepped.start(0)
        tick(&stepped, at: 79)
        #expect(stepped.nodes == [0])
        tick(&stepped, at: 80)
        #expect(stepped.nodes == [0, 1])
    }

    @Test func `a copy of an overdue stage goes to a native node only`() {
        var stepped = mesh(node(amd64, emulates: arm64), node(arm64))
        let stage = stepped.add(work(arm64))
        stepped.tell()
        stepped.send(.overdue(stepped.build, stage))
        #expect(stepped.nodes == [1])
        stepped.send(.nodeJoined(NodeID(2), node(arm64)))
        stepped.send(.overdue(stepped.build, stage))
        #expect(stepped.nodes == [1, 2])
    }

    @Test func `a shard ends before a platform that not every node runs natively`() {
        for (other, length) in [(arm64, 1), (amd64, 2)] {
            var stepped = mesh(node(amd64), node(other, emulates: amd64))
            stepped.add(work(amd64), [stepped.add(work(0))])
            stepped.tell()
            #expect(stepped.running.map(\.shard.count) == [length])
        }
    }

    @Test func `a pinned stage is emulated on its node beside an idle native one`() {
        var stepped = mesh(node(amd64, emulates: arm64), node(arm64))
        var pinned = work(arm64)
        pinned.place = .node(NodeID(0))
        stepped.add(pinned)
        stepped.tell()
        #expect(stepped.nodes == [0])
    }

    @Test func `a fallback node takes only platforms that no other node runs`() {
        var standby = node(amd64, emulates: arm64)
        standby.isStandby = true
        standby.isPlatformFallback = true
        var stepped = mesh(standby, node(amd64))
        let stages = [amd64, amd64, arm64].map { stepped.add(work($0)) }
        stepped.tell()
        #expect(stepped.assigned == [stages[0], stages[2]] && stepped.nodes == [1, 0])
    }

    @Test func `a stage whose platform no node runs is named, and runs when one joins`() {
        var stepped = mesh(node(amd64))
        let stage = stepped.add(work(arm64))
        stepped.tell()
        #expect(
            stepped.scheduler.unsupportedStage(of: stepped.build)
                == .init(stage: stage, lacksPlatform: true))
        stepped.send(.nodeJoined(NodeID(1), node(amd64, emulates: arm64)))
        #expect(stepped.nodes == [1])
    }
}
