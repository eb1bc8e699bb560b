// Which files a client is asked for again, and when packs are removed.
import FileTrees
import GRPC
import Synchronization
import TestSupport
import Testing

@testable import BuildKitSession

@Suite struct `The cache of contexts` {
    let scratch: Scratch

    init() throws { scratch = try Scratch() }

    private func requested(_ entries: [FakeEntry], _ cache: ContextCache, owner: String = "ann") async throws
        -> [String]
    {
        let client = FakeClient(entries)
        _ = try await scratch.session(cache: cache, owner: owner, client.handler).context().texts()
        return client.requested
    }

    @Test func `spares only files of the same owner with a trusted and equal stat`() async throws {
        let cache = ContextCache(storage: scratch.storage)
        var grown = FakeEntry("grown", "12")
        grown.stat.byteCount = 1
        var entries = [FakeEntry("a", "1"), FakeEntry("b", "2"), grown, FakeEntry("tar", "3", modified: 2_000_000_000)]
        #expect(try await requested(entries, cache) == ["a", "b", "grown", "tar"])
        entries[1].stat.modifiedNanoseconds += 1
        #expect(try await requested(entries, cache) == ["b", "grown", "tar"])
        #expect(try await requested(entries, cache, owner: "bob") == ["a", "b", "grown", "tar"])
    }

    @Test func `drops the pack that was used longest ago, but not from under a listing`() async throws {
        let cache = ContextCache(limits: .init(bytes: 2), turns: TransferTurns(), storage: scratch.storage)
        let held = try await scratch.session(cache: cache, FakeClient([FakeEntry("b", "2")]).handler).context()
        for (path, expected) in [("a", ["a"]), ("c", ["c"]), ("a", []), ("d", ["d"]), ("a", []), ("c", ["c"])] {
            #expect(try await requested([FakeEntry(path, "1")], cache) == expected)
        }
        try await waitUntil("only the held pack and two others are left") { try scratch.fileCount == 3 }
        #expect(try held.texts() == ["b": "2"])
        #expect(try await requested([FakeEntry("b", "2")], cache) == ["b"])
    }

    @Test func `drops the packs of the owner who has most`() async throws {
        let cache = ContextCache(limits: .init(bytes: 3), turns: TransferTurns(), storage: scratch.storage)
        _ = try await requested([FakeEntry("old", "1")], cache, owner: "bob")
        for path in ["a", "b", "c", "d"] { _ = try await requested([FakeEntry(path, "1")], cache) }
        #expect((cache.packs(of: "ann").count, cache.packs(of: "bob").count) == (2, 1))
    }

    @Test func `asks again for the files of an evicted pack`() async throws {
        let cache = ContextCache(storage: scratch.storage)
        #expect(try await requested([FakeEntry("a", "1")], cache) == ["a"])
        try scratch.removeAll()
        #expect(try await requested([FakeEntry("b", "2")], cache) == ["b"])
        for expected in [["a"], []] {
            #expect(try await requested([FakeEntry("a", "1"), FakeEntry("b", "2")], cache) == expected)
        }
    }

    @Test func `fetches once what targets want at the same time`() async throws {
        let client = FakeClient([FakeEntry("a", "1"), FakeEntry("b", "2")])
        let turns = TransferTurns<ContextCache.Key> { try await Task.sleep(for: .seconds(3_600)) }
        let cache = ContextCache(limits: .init(), turns: turns, storage: scratch.storage)
        let session = scratch.session(cache: cache, client.handler)
        try await withThrowingTaskGroup(of: String?.self) { group in
            for sources in [["."], ["./"], ["a"], ["/a"]] {
                group.addTask { try await session.context(sources).texts()["a"] }
            }
            for try await text in group { #expect(text == "1") }
        }
        #expect(client.calls.count == 2)
        #expect(client.requested.sorted() == ["a", "b"])
    }

    @Test func `is not held up by a stalled client, whose pack goes when it is cancelled`() async throws {
        let cache = ContextCache(limits: .init(), turns: TransferTurns {}, storage: scratch.storage)
        let session = scratch.session(cache: cache) { _, _, stream in
            for packet in [Packet(.stat, stat: FakeEntry("a", "1").stat), Packet(.stat)] {
                try await stream.send(packet.encoded)
            }
            try await Task.sleep(for: .seconds(3_600))
        }
        let stalled = Task { try await session.context() }
        try await waitUntil("the first transfer has its turn") { try scratch.fileCount == 1 }
        #expect(try await requested([FakeEntry("a", "1")], cache) == ["a"])
        stalled.cancel()
        await #expect(throws: CancellationError.self) { try await stalled.value }
        #expect(try scratch.fileCount == 1)
        #expect(try await requested([FakeEntry("a", "1")], cache) == [])
    }
}
