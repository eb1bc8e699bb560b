// Which space of locks belongs to a repo.
import Synchronization
import TestSupport
import Testing

@testable import Locks

@Suite struct `A client id` {
    @Test func `stands in a tag with werf's count`() {
        let id = ClientID("6f5c0e9a-1b2c-4d3e-8f00-000000000001", now: 1_700_000_000_123)
        #expect(id.timestamp == 3_400_000_000_123)
        #expect(id.tag == "client-id-6f5c0e9a-1b2c-4d3e-8f00-000000000001-3400000000123")
        #expect(ClientID(tag: id.tag) == id)
    }

    @Test(arguments: ["client-id-", "client-id-x", "client-id--1", "client-id-x-", "client-id-x--1x", "meta-x-1", ""])
    func `is nothing else`(tag: String) { #expect(ClientID(tag: tag) == nil) }

    @Test func `is the one with the smallest count`() {
        let tags = ["latest", "client-id-c-30", "client-id-b-4", "client-id-a-4", "client-id-d-100"]
        #expect(ClientID.oldest(in: tags)?.name == "a")
        #expect(ClientID.oldest(in: ["latest"]) == nil)
    }

    private func choice(_ tags: SharedTags, now: Int64, _ name: String, _ made: Counter = Counter()) -> ClientIDChoice {
        ClientIDChoice(tags, pause: .zero, now: { now }) {
            made.count.withLock { $0 += 1 }
            return name
        }
    }

    private final class Counter: Sendable { let count = Mutex(0) }

    @Test func `is taken from the repo`() async throws {
        let tags = SharedTags(["client-id-old-7"])
        #expect(try await choice(tags, now: 1, "new").id() == "old")
        #expect(tags.list.withLock { $0.count } == 1)
    }

    /// Both find none, and both go on with the older one.
    @Test func `is the same for two builds that begin at once`() async throws {
        let tags = RacingTags()
        async let first = ClientIDChoice(tags, pause: .zero, now: { 2_000 }, make: { "first" }).id()
        async let second = ClientIDChoice(tags, pause: .zero, now: { 1_000 }, make: { "second" }).id()
        #expect(try await [first, second] == ["second", "second"])
    }

    /// Neither of two writes begins before both builds have read, and neither returns before both are stored.
    private struct RacingTags: ClientIDTags {
        let shared = SharedTags()
        let writers = Counter()

        func tags() async throws -> [String] { try await shared.tags() }

        func put(_ tag: String) async throws {
            writers.count.withLock { $0 += 1 }
            try await waitUntil("both builds write") { writers.count.withLock { $0 == 2 } }
            try await shared.put(tag)
            try await waitUntil("both ids are stored") { try await tags().count == 2 }
        }
    }

    /// The pause in which others write is what makes them agree.
    @Test func `is not chosen before the pause after its write has ended`() async throws {
        let tags = SharedTags()
        let task = Task { try await ClientIDChoice(tags, pause: .seconds(600), now: { 1 }, make: { "own" }).id() }
        try await waitUntil("the id is stored") { try await !tags.tags().isEmpty }
        task.cancel()
        await #expect(throws: CancellationError.self) { try await task.value }
    }

    @Test func `is made once for all stages of a build`() async throws {
        let (tags, made) = (SharedTags(), Counter())
        let choice = choice(tags, now: 1, "one", made)
        let ids = try await withThrowingTaskGroup(of: String.self) { group in
            for _ in 0..<20 { group.addTask { try await choice.id() } }
            return try await group.reduce(into: Set()) { $0.insert($1) }
        }
        #expect(ids == ["one"])
        #expect(made.count.withLock { $0 } == 1)
        #expect(tags.list.withLock { $0.count } == 1)
    }
}
