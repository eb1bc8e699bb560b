// How the waits of many requests draw on one budget.
import Testing

@testable import Registry

@Suite struct `A budget for retries` {
    @Test func `counts overlapping waits once, and refuses one that does not fit`() throws {
        let budget = RetryBudget(.seconds(1_000))
        for _ in 0..<5 { try budget.reserve(.seconds(600), after: "503") }
        #expect(try budget.remaining() <= .seconds(400))
        #expect(throws: RetryBudget.Exceeded.self) { try budget.reserve(.seconds(1_001), after: "429") }
        #expect(try budget.remaining() > .seconds(200))
    }

    @Test func `has nothing left after a timeout of its length`() {
        let budget = RetryBudget(.zero)
        budget.charge(since: .now)
        #expect(throws: RetryBudget.Exceeded.self) { try budget.remaining() }
    }
}
