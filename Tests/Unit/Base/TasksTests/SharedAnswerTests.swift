// One answer for several waiters, of which any may be cancelled.
import Tasks
import Testing

struct SharedAnswerTests {
    @Test func theFirstAnswerReachesAllWaitersButTheCancelledOne() async throws {
        let answer = SharedAnswer<Int>()
        let waiters = (0..<3).map { _ in Task { try await answer.value() } }
        waiters[0].cancel()
        await #expect(throws: CancellationError.self) { try await waiters[0].value }
        #expect([answer.give(1), answer.give(2)] == [true, false])
        #expect(try await [waiters[1].value, waiters[2].value, answer.value()] == [1, 1, 1])
    }

    @Test func nilIsAnAnswer() async throws {
        let answer = SharedAnswer<Int?>()
        await answer.wait(atMost: .zero)
        #expect(answer.current == nil)
        #expect([answer.give(nil), answer.give(1)] == [true, false])
        #expect(try await answer.value() == nil)
    }
}
