// Which files a client is asked for again, and when packs are removed.
import FileTrees
import GRPC
import TestSupport
import Testing

@testable import BuildKitSession

@Suite struct `The files that a client has sent` {
    let scratch: Scratch

    init() throws { scratch = try Scratch() }

    @Test func `are not taken for those of another session that have the same stat`() async throws {
        let sessions = ["1", "2"].map { scratch.session(FakeClient([FakeEntry("a", $0)]).handler) }
        #expect(try await sessions[0].context().texts() == ["a": "1"])
        #expect(try await sessions[1].context().texts() == ["a": "2"])
    }

    @Test func `are asked for once in a session, unless they were being written`() async throws {
        var grown = FakeEntry("grown", "12")
        grown.stat.byteCount = 1
        let client = FakeClient([FakeEntry("a", "1"), FakeEntry("b", "2"), grown])
        let session = scratch.session(client.handler)
        for sources in [["a", "grown"], ["."]] { _ = try await session.context(sources).texts() }
        #expect(client.requested == ["a", "grown", "b", "grown"])
    }

    @Test func `stay after their session only for a listing`() async throws {
        _ = try await scratch.session(FakeClient([FakeEntry("a", "1")]).handler).context()
        let held = try await scratch.session(FakeClient([FakeEntry("b", "2")]).handler).context()
        try await waitUntil("only the held pack is left") { try scratch.fileCount == 1 }
        #expect(try held.texts() == ["b": "2"])
    }

    @Test func `are fetched once for targets that want them at the same time`() async throws {
        let client = FakeClient([FakeEntry("a", "1"), FakeEntry("b", "2")])
        let session = scratch.session(client.handler)
        try await withThrowingTaskGroup(of: String?.self) { group in
            for sources in [["."], ["./"], ["a"], ["/a"]] {
                group.addTask { try await session.context(sources).texts()["a"] }
            }
            for try await text in group { #expect(text == "1") }
        }
        #expect(client.calls.count == 2)
        #expect(client.requested.sorted() == ["a", "b"])
    }

    @Test func `are removed when a stalled transfer is cancelled`() async throws {
        let session = scratch.session { _, _, stream in
            for packet in [Packet(.stat, stat: FakeEntry("a", "1").stat), Packet(.stat)] {
                try await stream.send(packet.encoded)
            }
            try await Task.sleep(for: .seconds(3_600))
        }
        let stalled = Task { try await session.context() }
        try await waitUntil("the transfer has begun") { try scratch.fileCount == 1 }
        stalled.cancel()
        await #expect(throws: CancellationError.self) { try await stalled.value }
        #expect(try scratch.fileCount == 0)
    }
}
