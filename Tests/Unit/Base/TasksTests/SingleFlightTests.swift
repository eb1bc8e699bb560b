// One at a time for each key, and nobody waits who was told not to.
import Synchronization
import TestSupport
import Testing

@testable import Tasks

@Suite(.tags(.io), .timeLimit(.minutes(5))) struct `Work on a key` {
    /// Fires once.
    private final class Signal: Sendable {
        private let pair = AsyncStream.makeStream(of: Void.self)
        func fire() { pair.continuation.finish() }
        func wait() async { for await _ in pair.stream {} }
    }

    private final class Tally: Sendable {
        private let counts = Mutex((now: 0, most: 0, all: 0))
        var now: Int { counts.withLock { $0.now } }
        var most: Int { counts.withLock { $0.most } }
        var all: Int { counts.withLock { $0.all } }
        func begin() { counts.withLock { $0 = ($0.now + 1, max($0.most, $0.now + 1), $0.all + 1) } }
        func end() { counts.withLock { $0.now -= 1 } }
    }

    @Test func `is done by one at a time`() async throws {
        let flights = SingleFlight<Int>()
        let tally = Tally()
        try await withThrowingTaskGroup(of: Void.self) { group in
            for number in 0..<200 {
                group.addTask {
                    try await flights.run(number % 2) {
                        tally.begin()
                        await Task.yield()
                        tally.end()
                    }
                }
            }
            try await group.waitForAll()
        }
        #expect(tally.now == 0 && tally.most <= 2 && tally.all == 200)
    }

    @Test func `is done by as many at a time as its width`() async throws {
        let flights = SingleFlight<Int>(width: 3)
        let tally = Tally()
        let releases = Tally()
        try await withThrowingTaskGroup(of: Void.self) { group in
            for _ in 0..<50 {
                group.addTask {
                    try await flights.run(1) {
                        tally.begin()
                        try await waitUntil("released") { releases.all > 0 }
                        await Task.yield()
                        tally.end()
                    }
                }
            }
            try await waitUntil("three work") { tally.now >= 3 }
            releases.begin()
            try await group.waitForAll()
        }
        #expect(tally.most == 3 && tally.all == 50)
        #expect(try await flights.run(1) { 4 } == 4)
    }

    @Test func `is not waited for by who is cancelled, and goes on`() async throws {
        let flights = SingleFlight<Int>()
        let (begun, released) = (Signal(), Signal())
        try await withThrowingTaskGroup(of: Int.self) { group in
            group.addTask {
                try await flights.run(1) {
                    begun.fire()
                    await released.wait()
                    return 1
                }
            }
            await begun.wait()
            await withTaskGroup(of: Void.self) { waiters in
                for _ in 0..<3 {
                    waiters.addTask {
                        await #expect(throws: CancellationError.self) {
                            try await flights.run(1) { Issue.record("two at a time") }
                        }
                    }
                }
                waiters.cancelAll()
            }
            // All three have left, and the first still works.
            group.addTask { try await flights.run(1) { 2 } }
            released.fire()
            var results: Set<Int> = []
            for try await result in group { results.insert(result) }
            #expect(results == [1, 2])
        }
        #expect(try await flights.run(1) { 3 } == 3)
    }

    private struct Failure: Error {}

    @Test(arguments: [1, nil] as [Int?])
    func `gives its value to those who share, and its turn to the others`(value: Int?) async throws {
        let flights = SingleFlight<Int>()
        let begun = Signal()
        async let first = flights.share(1) { () -> Int? in
            begun.fire()
            try await waitUntil("three wait") { flights.waiterCount(1) == 3 }
            return value
        }
        await begun.wait()
        async let second = flights.share(1) { () -> Int? in 2 }
        async let own = flights.run(1) { () -> Int? in 3 }
        async let third = flights.share(1) { () -> Int? in 4 }
        let results = try await [first, second, own, third]
        #expect(results == [value, value, 3, value])
        #expect(try await flights.share(1) { 5 } == 5)
    }

    @Test func `gives its error to those who share`() async {
        let flights = SingleFlight<Int>()
        let tally = Tally()
        await withTaskGroup(of: Void.self) { group in
            for _ in 0..<3 {
                group.addTask {
                    await #expect(throws: Failure.self) {
                        try await flights.share(1) { () -> Void in
                            tally.begin()
                            try await waitUntil("two wait") { flights.waiterCount(1) == 2 }
                            throw Failure()
                        }
                    }
                }
            }
        }
        #expect(tally.all == 1)
    }

    @Test func `passes to the next who shares when its caller is cancelled`() async throws {
        let flights = SingleFlight<Int>()
        let (begun, never) = (Signal(), Signal())
        let first = Task {
            try await flights.share(1) { () -> Int in
                begun.fire()
                await never.wait()
                throw Failure()
            }
        }
        await begun.wait()
        async let second = flights.share(1) { 2 }
        try await waitUntil("one waits") { flights.waiterCount(1) == 1 }
        async let third = flights.share(1) { 3 }
        try await waitUntil("two wait") { flights.waiterCount(1) == 2 }
        first.cancel()
        let results = try await [second, third]
        #expect(results == [2, 2])
        await #expect(throws: Failure.self) { try await first.value }
    }
}
