// Slots between the callers of a server, and between the commands of one caller.
import MeshProtocol
import NodeState
import Testing

@Suite struct SlotGroupTests {
    /// Each of `paths` is the groups of one build with one step. Gives the last group of each step in the order of their starts.
    private func order(slots: Int, _ paths: [[String]], elsewhere: [String: Int] = [:]) -> String {
        var queue = SlotQueue(slots: slots)
        queue.tick(runningElsewhere: elsewhere)
        var names: [SlotQueue.Ticket: String] = [:]
        for (number, groups) in paths.enumerated() {
            names[queue.enter("build-\(number)", groups: groups, isFinal: true) ?? 0] = groups.last ?? "-"
        }
        var started = queue.grant()
        for index in paths.indices where index < started.count {
            queue.leave(started[index])
            started += queue.grant()
        }
        return started.compactMap { names[$0] }.joined()
    }

    @Test(arguments: [1, 2, 4]) func `callers take turns, however many builds they have`(slots: Int) {
        #expect(order(slots: slots, Array(repeating: ["a"], count: 5) + [["b"], ["b"], ["b"]]) == "abababaa")
    }

    @Test func `the commands of a caller divide its share`() {
        let paths = [["a", "x"], ["a", "y"], ["b", "z"]].flatMap { Array(repeating: $0, count: 3) }
        #expect(order(slots: 1, paths) == "xzyzxzyxy")
    }

    @Test func `a build without a server counts as one caller`() {
        #expect(order(slots: 1, [["a"], ["a"], ["a"], []]) == "a-aa")
    }

    @Test func `slots on other nodes count`() {
        #expect(order(slots: 1, [["a"], ["a"], ["b"], ["b"]], elsewhere: ["a": 3]) == "bbaa")
    }

    @Test func `a build that is named as a group is no member of it`() {
        #expect(order(slots: 1, [["build-1", "x"], []]) == "x-")
    }

    @Test func `a slot is held for the next step of the caller with fewer`() {
        var queue = SlotQueue(slots: 2)
        queue.tick()
        let first = queue.enter("small", groups: ["b"]) ?? 0
        for number in 0..<5 { _ = queue.enter("large-\(number)", groups: ["a"]) }
        #expect(queue.grant().count == 2 && queue.runningCount(of: "a") == 1)
        queue.leave(first)
        #expect(queue.grant() == [])
        let next = queue.enter("small", groups: ["b"]) ?? 0
        #expect(queue.grant() == [next])
    }

    @Test func `nodes hear of slots elsewhere until the group has none`() {
        var demands = GroupDemands()
        for (node, slots) in [("m", 2), ("n", 3), ("o", 4)] {
            _ = demands.reports(to: node, of: ["a": 9])
            demands.note(BuildSlots(running: slots), for: "a", from: node)
        }
        #expect(demands.reports(to: "m", of: ["a": 9, "idle": 0]).map(\.runningElsewhere) == [7])
        demands.forget("o")
        #expect(demands.reports(to: "m", of: ["a": 5]).map(\.runningElsewhere) == [3])
        #expect(demands.reports(to: "m", of: [:]) == [BuildDemand(build: "a", backlog: 0, runningElsewhere: 0)])
        #expect(demands.reports(to: "m", of: [:]) == [])
    }
}
