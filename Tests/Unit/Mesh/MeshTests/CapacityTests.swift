// How builds share nodes: held slots, reported backlogs, and memory reservations.
import MeshProtocol
import Testing

@testable import NodeState

@Suite struct `A held slot` {
    /// A node on which a step of `small` has just ended, with steps of `large` waiting.
    private func node(slots: Int, memory: Int64 = .max, elsewhere: [String: Int] = [:]) -> SlotQueue {
        var queue = SlotQueue(slots: slots, memory: memory)
        queue.tick(runningElsewhere: elsewhere)
        _ = queue.enter("small", memory: 10)
        for _ in 0..<10 { _ = queue.enter("large", memory: 10) }
        let small = queue.grant()[0]
        queue.leave(small)
        return queue
    }

    /// Limited by slots, by memory, and with the large build's other steps on other nodes.
    @Test(arguments: [(2, Int64.max, 0), (8, 20, 0), (1, Int64.max, 2)])
    func `carries a small build through its chain`(slots: Int, memory: Int64, elsewhere: Int) {
        var queue = node(slots: slots, memory: memory, elsewhere: ["large": elsewhere])
        for bytes: Int64 in [0, 10, 10, 0, 10] {
            queue.tick(runningElsewhere: ["large": elsewhere])
            #expect(queue.grant() == [])
            let next = queue.enter("small", memory: bytes) ?? 0
            #expect(queue.grant() == [next])
            queue.leave(next)
        }
    }

    @Test func `expires`() {
        var queue = node(slots: 2)
        for _ in 0..<SlotQueue.holdTicks {
            #expect(queue.grant() == [])
            queue.tick()
        }
        #expect(queue.grant().count == 1)
    }

    @Test func `goes at once to a build with as few`() {
        var queue = node(slots: 2)
        let other = queue.enter("other") ?? 0
        #expect(queue.grant() == [other])
        var single = node(slots: 1)
        #expect(single.grant().count == 1)
    }

    @Test func `is not one beyond an equal share`() {
        var queue = SlotQueue(slots: 4)
        queue.tick()
        for _ in 0..<4 { _ = queue.enter("first") }
        for ticket in queue.grant() { queue.leave(ticket) }
        for _ in 0..<4 { _ = queue.enter("second") }
        #expect(queue.grant().count == 2)
    }
}

@Suite struct `The reports of a build` {
    @Test func `are skipped while they would tell nothing new`() {
        var shares = DemandShares()
        shares.note(BuildSlots(running: 1), from: "own")
        shares.note(BuildSlots(running: 0), from: "other")
        func sent(to node: String, backlog: Int = 0, slots: Int = 1) -> Int {
            let demand = BuildDemand(build: "b", backlog: backlog, runningElsewhere: 1)
            return (0..<20).count { _ in shares.isDue(demand, at: node, slots: slots) }
        }
        #expect(sent(to: "other") == 2)
        #expect([sent(to: "own"), sent(to: "new")] == [20, 20])
        #expect([sent(to: "other", slots: 2), sent(to: "other", backlog: 1)] == [20, 20])
    }

    @Test(arguments: [0, 1, 2, 54, 55]) func `add up to its backlog`(backlog: Int) {
        var shares = DemandShares()
        var builds = [(name: "b", backlog: backlog)]
        func report(to node: String) -> BuildDemand { shares.reports(to: node, of: builds)[0] }
        for node in ["a", "b", "c"] { shares.note(BuildSlots(running: 2), from: node) }
        func sum() -> Int { ["a", "b", "c", "new"].map { report(to: $0).backlog }.reduce(0, +) }
        #expect(sum() == backlog && report(to: "a").runningElsewhere == 4)
        shares.note(nil, from: "b")
        #expect(sum() == backlog && report(to: "a").runningElsewhere == 2)
        builds = [("b", backlog / 2), ("sibling", backlog - backlog / 2)]
        #expect(sum() == backlog && report(to: "a").runningElsewhere == 0)
    }

    @Test func `are withdrawn once when the next build takes over`() {
        var shares = DemandShares()
        shares.note(BuildSlots(running: 0), from: "a")
        let reports = ["old", "new", "new"].map { shares.reports(to: "a", of: [($0, 3)]) }
        #expect(reports.map { $0.map(\.build) } == [["old"], ["old", "new"], ["new"]])
        #expect(reports[1].map(\.backlog) == [0, 3])
    }
}

@Suite struct `Memory reservations` {
    @Test func `rise at once, fall slowly and stay within the total`() {
        var peaks = MemoryPeaks<Int>(total: 1000)
        let reserved = [0, 80, 800, 160, 990].map { (peak: Int64) -> Int64? in
            peaks.record(1, peak: peak)
            return peaks.reservation(for: 1)
        }
        #expect(reserved == [nil, 90, 900, 720, 1000])
    }

    @Test func `grow with each kill until the step runs alone`() {
        let peaks = MemoryPeaks<Int>(total: 1000)
        #expect(peaks.reservation(afterKills: 1, reserved: 100, peak: 150) == 300)
        #expect(peaks.reservation(afterKills: 1, reserved: 100, peak: 600) == 1000)
        #expect(peaks.reservation(afterKills: 2, reserved: 300, peak: 0) == 1000)
        #expect(peaks.reservation(afterKills: 3, reserved: 1000, peak: 0) == nil)
    }

    @Test func `are kept for a bounded number of steps`() {
        var peaks = MemoryPeaks<Int>(total: 1000)
        let keys = 0..<3 * MemoryPeaks<Int>.entriesMax
        for key in keys { peaks.record(key, peak: 8) }
        let kept = keys.filter { peaks.reservation(for: $0) != nil }
        #expect(kept == Array(keys.suffix(MemoryPeaks<Int>.entriesMax)))
    }
}
