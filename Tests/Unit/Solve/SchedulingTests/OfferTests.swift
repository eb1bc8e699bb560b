// Queued stages move to offered slots, and stages that wait for another build take no slot.

import Testing

@testable import Scheduling

@Suite struct `Offered slots` {
    /// A stage in the queue of node 0. Node 1 was busy when it was last polled.
    private func queued(_ work: StageWork = StageWork(), benefit: Scheduler.CacheBenefit? = nil) -> SteppedBuild {
        var story = SteppedBuild(nodes: 0, slots: 0)
        story.join(0)
        story.add(work, benefit: benefit)
        story.tell()
        story.join(1) { $0.busy = 5 }
        story.wait(.slot)
        return story
    }

    @Test func `take a queued stage however often, and whatever was last heard of their nodes`() {
        var story = queued()
        story.join(2)
        for node: UInt32 in [1, 2, 1, 0, 1] {
            #expect(story.offer(node) == [0])
            #expect(story.offer(node) == [])
            story.report(0, .stopped)
            #expect(story.nodes == [node])
            story.wait(.slot)
        }
    }

    @Test func `take the rest of a chain`() {
        var story = SteppedBuild(nodes: 1, slots: 1)
        var parents: [StageIndex] = []
        for _ in 0..<3 { parents = [story.add(StageWork(chainable: true), parents)] }
        story.tell()
        story.join(1)
        story.start()
        story.report()
        story.wait(.slot)
        #expect(story.offer(1) == [1])
        story.report(stage: 1, .stopped)
        #expect(story.nodes == [1])
        #expect(story.running.first?.shard.map(\.raw) == [1, 2])
    }

    @Test func `take a stage with secrets, but not a pinned one`() {
        var (secret, pinned) = (queued(StageWork(movable: false)), queued(StageWork(place: .node(NodeID(0)))))
        #expect(secret.offer(1) == [0])
        #expect(pinned.offer(1) == [])
    }

    @Test func `take no stage that was just queued, has begun, or can't run there`() {
        var story = queued()
        #expect(story.offer(1, after: 0) == [])
        story.join(2) { $0.isStandby = true }
        for node: UInt32 in [0, 2, 9] { #expect(story.offer(node) == []) }
        story.wait(.nothing)
        #expect(story.offer(1) == [])
    }

    @Test func `leave a stage with its warm cache for as long as that saves`() {
        var story = queued(benefit: .init(savings: [NodeID(0): 10 * SteppedBuild.second], duration: 0))
        #expect(story.offer(1, after: 9) == [])
        #expect(story.offer(1) == [0])
    }

    @Test(arguments: [false, true]) func `emulate only once waiting is known to cost more`(isLearned: Bool) {
        var work = StageWork(expected: SteppedBuild.second)
        work.platforms = 1
        work.expectedEmulated = isLearned ? 6 * SteppedBuild.second : 0
        var story = queued(work)
        story.join(1) {
            $0.nativePlatforms = 2
            $0.emulatedPlatforms = 1
        }
        #expect(story.offer(1, after: 5) == [])
        #expect(story.offer(1) == (isLearned ? [0] : []))
        story.report(0, .stopped)
        #expect(story.nodes == [isLearned ? 1 : 0])
    }

    @Test func `get nothing when the recall comes too late`() {
        var story = queued()
        story.send(.sealed(story.build))
        #expect(story.offer(1) == [0])
        story.wait(.nothing)
        var stopped = story
        stopped.report(0, .stopped)
        #expect(stopped.nodes == [0])
        story.report()
        #expect(story.effects == [.ended(story.build, .done)])
    }

    @Test func `that are lost meanwhile leave the stage to be placed as usual`() {
        var story = queued()
        #expect(story.offer(1) == [0])
        story.send(.nodeLeft(NodeID(1), .lost))
        story.report(0, .stopped)
        #expect(story.nodes == [0])
    }

    @Test func `are assumed of the client's own idle slots`() {
        var story = queued()
        story.join(2) { $0.offersSlots = false }
        story.now = SteppedBuild.second
        story.send(.tick)
        #expect(story.recalled == [0])
        story.report(0, .stopped)
        #expect(story.nodes == [2])
    }
}

@Suite struct `A stage that waits for another build` {
    @Test func `frees its slot, once`() {
        var story = SteppedBuild(nodes: 1, slots: 1)
        for _ in 0..<4 { story.add(StageWork()) }
        story.tell()
        story.wait(.otherBuild)
        #expect(story.order.count == 2)
        story.finishNext()
        #expect(story.order.count == 2)
        story.finishNext()
        #expect(story.order.count == 3)
    }

    @Test func `stays on a draining node, and runs again when that is lost`() {
        var story = SteppedBuild(nodes: 1, slots: 1)
        story.add(StageWork())
        story.tell()
        story.wait(.otherBuild)
        story.join(1)
        #expect(story.offer(1) == [])
        story.send(.nodeLeft(NodeID(0), .draining))
        #expect(story.effects.isEmpty)
        story.send(.nodeLeft(NodeID(0), .lost))
        #expect(story.nodes == [0, 1])
    }
}

extension SteppedBuild {
    fileprivate static let second: Int64 = 1_000_000_000

    fileprivate var recalled: [Int32] {
        effects.compactMap { if case .recall(_, let stage, _, _) = $0 { stage.raw } else { nil } }
    }

    fileprivate mutating func join(_ node: UInt32, _ change: (inout Scheduler.NodeCapacity) -> Void = { _ in }) {
        var capacity = Scheduler.NodeCapacity(run: 1, transfer: 0)
        capacity.offersSlots = true
        change(&capacity)
        send(.nodeJoined(NodeID(node), capacity))
    }

    fileprivate mutating func wait(_ wait: Scheduler.Wait) {
        send(.waiting(build, running[0].node, running[0].attempt, wait))
    }

    /// Gives the recalled stages, and checks that the build asks for exactly the offers that it accepts.
    fileprivate mutating func offer(_ node: UInt32, after seconds: Int64 = 1) -> [Int32] {
        now += seconds * Self.second
        send(.tick)
        #expect(effects.isEmpty)
        let isWanted = scheduler.demand(of: build).wanted.contains(NodeID(node))
        send(.offered(build, NodeID(node)))
        #expect(isWanted == !recalled.isEmpty)
        return recalled
    }
}
