// Offers of idle nodes to the shards of several builds.
import Testing

@testable import Scheduling

struct StealTableTests {
    private var table = StealTable<Int, Int>()

    /// Each build has one shard. Gives `BUILD>NODE` for each offer.
    private mutating func tell(
        _ build: Int, at node: String?, isWaiting: Bool = true, answered: Set<String> = [],
        slots: [String: Int] = ["a": 1, "b": 1, "c": 1]
    ) -> String {
        let held = node.map { [StealTable<Int, Int>.Held(0, at: $0, isWaiting: isWaiting, answered: answered)] } ?? []
        return table.step(build, slots: slots, held: held).map { "\($0.build)>\($0.node)" }.joined(separator: " ")
    }

    @Test mutating func buildsThatChooseOneNodeAreSpreadAndEachSlotIsOfferedOnce() {
        let offers = (1...5).map { tell($0, at: "a") }
        #expect(offers == ["", "2>b", "3>c", "", ""])
        #expect(tell(2, at: "b", isWaiting: false, answered: ["b"]) == "")
        #expect(tell(2, at: nil) == "5>b")
    }

    @Test mutating func aDeclinedOfferGoesToAnotherShardAndIsNotRepeated() {
        let slots = ["a": 1, "b": 1]
        #expect(tell(1, at: "a", isWaiting: false, slots: slots) == "")
        #expect(tell(2, at: "a", slots: slots) == "2>b")
        #expect(tell(3, at: "a", slots: slots) == "")
        #expect(tell(2, at: "a", answered: ["b"], slots: slots) == "3>b")
        #expect(tell(3, at: "a", answered: ["b"], slots: slots) == "")
    }

    @Test mutating func aBuildThatEndsFreesTheSlotThatItWasOffered() {
        let slots = ["a": 1, "b": 1]
        let offers = (1...3).map { tell($0, at: "a", slots: slots) }
        #expect(offers == ["", "2>b", ""])
        #expect(tell(2, at: nil, slots: [:]) == "3>b")
    }

    @Test mutating func nothingMovesFromANodeWithRoomOrOnceItRuns() {
        let offers = (1...3).map { tell($0, at: "a", isWaiting: $0 < 3, slots: ["a": 3, "b": 1]) }
        #expect(offers == ["", "", ""])
        table = StealTable()
        let running = (1...2).map { tell($0, at: "a", isWaiting: false) }
        #expect(running == ["", ""])
    }
}
