// Placement of stages whose cache mounts are warm on some nodes, and how long they wait for those.
import Testing

@testable import Scheduling

@Suite struct `Warm caches` {
    private static let second: Int64 = 1_000_000_000

    /// - Parameter savings: seconds, by node.
    private static func benefit(_ savings: [UInt32: Int64], duration: Int64 = 0) -> Scheduler.CacheBenefit {
        Scheduler.CacheBenefit(
            savings: Dictionary(uniqueKeysWithValues: savings.map { (NodeID($0), $1 * second) }),
            duration: duration * second)
    }

    /// Two nodes of one slot. Node 1 runs a stage of `busy` seconds (0: unknown), and saves the next one 10 s.
    private static func besideBusyNode(_ busy: Int64) -> SteppedBuild {
        var story = SteppedBuild(nodes: 2, slots: 1)
        story.add(StageWork(expected: busy * second, place: .node(NodeID(1))))
        story.tell()
        story.start()
        story.add(StageWork(), benefit: benefit([1: 10]))
        story.tell()
        return story
    }

    @Test(arguments: [UInt32(0), 5, 19]) func `a stage goes to the node that saves most, not to its home`(node: UInt32)
    {
        var story = SteppedBuild(nodes: 20, slots: 2)
        story.add(StageWork(home: NodeID(3)), benefit: Self.benefit([node: 10, 7: 5]))
        story.tell()
        #expect(story.nodes == [node])
    }

    /// Two nodes of one slot. Node 1 is busy and has the data of the next stage, whose move takes 2 s.
    private static func awayFromData(allowed: Set<NodeID>? = nil, others: Int = 0) -> SteppedBuild {
        var story = SteppedBuild(nodes: 2, slots: 1)
        story.add(StageWork(expected: 100 * second, place: .node(NodeID(1))))
        story.tell()
        story.start()
        var benefit = benefit([1: 2])
        benefit.needsData = true
        benefit.allowed = allowed
        story.add(StageWork(expected: 50 * second), benefit: benefit)
        for _ in 0..<others { story.add(StageWork()) }
        story.tell()
        return story
    }

    private static func tick(_ story: inout SteppedBuild, through seconds: ClosedRange<Int64>) {
        for now in seconds {
            story.now = now * second
            story.send(.tick)
        }
    }

    @Test func `data moves once a node has been idle for as long as the move takes`() {
        var story = Self.awayFromData()
        Self.tick(&story, through: 0...1)
        #expect(story.nodes == [1])
        Self.tick(&story, through: 2...2)
        #expect(story.nodes == [1, 0])
    }

    @Test func `time in which the other node works does not count towards a move`() {
        var story = Self.awayFromData(others: 1)
        Self.tick(&story, through: 0...10)
        story.report(1)
        #expect(story.nodes == [1])
        story.report(0)
        #expect(story.nodes == [1] && story.assigned == [StageIndex(1)])
    }

    @Test(arguments: [UInt32(1), 2]) func `of the nodes with the data, the warmest gets the stage`(node: UInt32) {
        var story = SteppedBuild(nodes: 3, slots: 1)
        var benefit = Self.benefit([node: 20, 3 - node: 2])
        benefit.needsData = true
        story.add(StageWork(), benefit: benefit)
        story.tell()
        #expect(story.nodes == [node])
    }

    @Test func `a stage waits for an allowed node for as long as one is there`() {
        var story = Self.awayFromData(allowed: [NodeID(1)])
        Self.tick(&story, through: 0...60)
        #expect(story.nodes == [1])
        story.send(.nodeLeft(NodeID(1), .draining))
        #expect(story.nodes == [1, 0])
    }

    @Test func `a chain goes where a later step of it is warm`() {
        var story = SteppedBuild(nodes: 3, slots: 1)
        let copy = story.add(StageWork(chainable: true))
        story.add(StageWork(chainable: true), [copy], benefit: Self.benefit([2: 10]))
        story.tell()
        #expect(story.nodes == [2] && story.running[0].shard.count == 2)
    }

    @Test(arguments: [(Int64(100) << 20, UInt32(1)), (Int64(10) << 30, UInt32(0))])
    func `layers move to a warm node only if that takes less than it saves`(bytes: Int64, node: UInt32) {
        var story = SteppedBuild(nodes: 2, slots: 1)
        story.add(StageWork(bytes: bytes), held: [NodeID(0): bytes], benefit: Self.benefit([1: 10]))
        story.tell()
        #expect(story.nodes == [node])
    }

    @Test(arguments: [Int64(0), 3]) func `a stage waits for a warm node beside an idle one`(busy: Int64) {
        var story = Self.besideBusyNode(busy)
        story.now = 2 * Self.second
        story.send(.tick)
        #expect(story.nodes == [1])
        story.report()
        #expect(story.assigned == [StageIndex(1)] && story.nodes == [1])
    }

    @Test func `it does not wait when the warm node is busy for longer than it saves`() {
        #expect(Self.besideBusyNode(11).nodes == [1, 0])
    }

    @Test func `it waits no longer than it saves`() {
        var story = Self.besideBusyNode(0)
        story.now = 10 * Self.second - 1
        story.send(.tick)
        #expect(story.nodes == [1])
        story.now += 1
        story.send(.tick)
        #expect(story.nodes == [1, 0])
    }

    @Test func `other stages take the idle node meanwhile`() {
        var story = Self.besideBusyNode(0)
        let other = story.add(StageWork())
        story.tell()
        #expect(story.assigned == [StageIndex(0), other])
    }

    @Test(arguments: [Scheduler.Departure.draining, .lost])
    func `it stops waiting when the warm node leaves`(departure: Scheduler.Departure) {
        var story = Self.besideBusyNode(0)
        story.send(.nodeLeft(NodeID(1), departure))
        #expect(story.assigned.last == StageIndex(1) && story.nodes.last == 0)
    }

    @Test func `a cancelled build does not start it`() {
        var story = Self.besideBusyNode(0)
        story.send(.cancelled(story.build, .user))
        story.report(0, .stopped)
        #expect(story.effects == [.ended(story.build, .cancelled(.user))] && story.order == [StageIndex(0)])
    }

    @Test func `only as many stages wait as the warm node can run within the saving`() {
        var story = SteppedBuild(nodes: 2, slots: 1)
        for _ in 0..<4 { story.add(StageWork(), benefit: Self.benefit([1: 10], duration: 4)) }
        story.tell()
        // Their turns would come after 0, 4, 8 and 12 s.
        #expect(story.nodes == [1, 0] && story.assigned == [StageIndex(0), StageIndex(3)])
    }

    @Test func `the number of waiting stages is limited`() {
        var story = SteppedBuild(nodes: 2, slots: 1)
        for _ in 0..<Scheduler.cacheWaitersMax + 2 { story.add(StageWork(), benefit: Self.benefit([1: 10])) }
        story.tell()
        #expect(story.nodes == [1, 0])
        story.finishAll()
        #expect(Set(story.order).count == Scheduler.cacheWaitersMax + 2 && Set(story.order).count == story.order.count)
    }

    @Test func `a warm node that cannot run the stage is not waited for`() {
        var story = SteppedBuild(nodes: 2, slots: 1)
        story.send(.nodeJoined(NodeID(1), .init(run: 1, transfer: 1, capabilities: 0)))
        story.add(StageWork(place: .node(NodeID(1))))
        story.add(StageWork(capabilities: 2), benefit: Self.benefit([1: 10, 9: 10]))
        story.tell()
        #expect(story.nodes == [1, 0])
    }

    @Test func `behind other clients it waits in the warm node's queue, and is recalled after the saving`() {
        var story = SteppedBuild(nodes: 2, slots: 1)
        story.send(.nodeJoined(NodeID(1), .init(run: 1, transfer: 1, busy: 1)))
        let stage = story.add(StageWork(), benefit: Self.benefit([1: 10]))
        story.tell()
        #expect(story.nodes == [1])
        story.now = 10 * Self.second - 1
        story.send(.tick)
        #expect(story.effects == [])
        story.now += 1
        story.send(.tick)
        let attempt = story.running[0].attempt
        #expect(story.effects == [.recall(story.build, stage, NodeID(1), attempt)])
        story.send(.returned(story.build, NodeID(1), attempt))
        #expect(story.nodes == [1, 0])
    }

    @Test func `it does not join a long queue of other clients`() {
        var story = SteppedBuild(nodes: 2, slots: 1)
        story.send(.nodeJoined(NodeID(1), .init(run: 1, transfer: 1, busy: 4)))
        story.add(StageWork(), benefit: Self.benefit([1: 10], duration: 4))
        story.tell()
        #expect(story.nodes == [0])
    }

    @Test func `a stage that failed on the warm node is tried elsewhere`() {
        var story = SteppedBuild(nodes: 2, slots: 1)
        story.add(StageWork(), benefit: Self.benefit([1: 10]))
        story.tell()
        story.report(0, .failed(retryable: true))
        #expect(story.nodes == [0])
    }

    @Test func `extreme estimates do not overflow`() {
        var story = SteppedBuild(nodes: 2, slots: 1)
        let benefit = Scheduler.CacheBenefit(savings: [NodeID(0): .min, NodeID(1): .max], duration: .max)
        for _ in 0..<3 { story.add(StageWork(expected: .max, bytes: .max), benefit: benefit) }
        story.tell()
        story.send(.tick)
        story.finishAll()
        #expect(story.order.count == 3)
    }
}
