// Of several nodes the first that answers counts: silence and failure hold up nobody.
import TestSupport
import Testing

@testable import Tasks

@Suite(.tags(.io)) struct `The first answer` {
    private struct Failure: Error, Equatable {
        let number: Int
    }

    /// Ends only when nobody waits for it any more.
    private static func silence() async throws -> Int {
        while true { try await Task.sleep(for: .seconds(3_600)) }
    }

    @Test(.timeLimit(.minutes(1))) func `comes although others say nothing`() async throws {
        let found = try await firstAnswer(of: Array(0..<4)) { $0 == 2 ? $0 : try await Self.silence() }
        #expect(found.value == 2)
    }

    @Test(.timeLimit(.minutes(1))) func `is that of the first in line, when it has one`() async throws {
        let found = try await firstAnswer(of: Array(0..<4)) { $0 }
        #expect(found.value == 0)
    }

    @Test func `is none when all fail, and each says why`() async throws {
        let found = try await firstAnswer(of: Array(0..<3)) { throw Failure(number: $0) } as (Int?, [any Error])
        #expect(found.0 == nil)
        #expect(found.1.map { ($0 as? Failure)?.number } == [0, 1, 2])
        let nobody = try await firstAnswer(of: [Int]()) { $0 }
        #expect(nobody.value == nil && nobody.failures.isEmpty)
    }

    @Test(.timeLimit(.minutes(1))) func `is not waited for by who is cancelled`() async {
        let task = Task { try await firstAnswer(of: [1]) { _ in try await Self.silence() } }
        task.cancel()
        await #expect(throws: CancellationError.self) { try await task.value }
    }
}
