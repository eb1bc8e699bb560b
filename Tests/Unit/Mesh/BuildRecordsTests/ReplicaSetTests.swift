// A node's records on a real disk: rights, retries, the budget and restarts.
import MeshProtocol
import RPC
import SystemPackage
import Testing

@testable import BuildRecords

@Suite struct `A node's build records` {
    let fixture: RecordFixture

    init() throws { fixture = try RecordFixture() }

    @Test func `are read by a node only with a token, which allows nothing else`() throws {
        let fixture = try RecordFixture()
        var set = try fixture.open()
        try set.put(build())
        let node = RecordCaller(PeerIdentity(name: "a", role: .node, classes: ["default"]), isAdministrator: true)
        let (list, cancel) = (RecordQuery.list(BuildFilter(limit: 1)), RecordQuery.cancel(id: build().id))
        #expect(throws: RecordDenial.self) { try set.answer(list, from: node, at: 0) }
        #expect(try set.answer(.forViewer(token: "", list), from: caller(), at: 0).builds == [build()])
        for query in [cancel, .append(build(), [], isPrimary: true), .forViewer(token: "", cancel)] {
            #expect(throws: RecordDenial.self) { try set.answer(.forViewer(token: "", query), from: caller(), at: 0) }
        }
    }

    @Test func `take repeated bytes once, and no outcome after a gap`() throws {
        var set = try fixture.open()
        try set.put(build(), [1, 2])
        try set.put(build(), [1, 2, 3])
        #expect(try set.put(build(0, .failed), [9], from: 7).builds.map(\.outcome) == [.running])
        try set.put(build(0, .failed), [4], from: 3)
        try set.put(build(), [5], from: 4)
        #expect(try set.log() == [1, 2, 3, 4])
        #expect(try set.all().map(\.outcome) == [.failed])
    }

    @Test func `are hidden from other clients, and changed only by their owner or an administrator`() throws {
        var set = try fixture.open()
        try set.put(build(), [1])
        let (outsider, colleague, cancel) = (caller(of: "pr"), caller("dev"), RecordQuery.cancel(id: build().id))
        for who in [outsider, colleague] {
            #expect(try set.all(for: who) == [])
            #expect(try set.log(for: who) == nil)
            #expect(try set.answer(cancel, from: who, at: 0) == RecordAnswer())
        }
        for who in [outsider, colleague, caller("ops", admin: true)] {
            #expect(throws: RecordDenial.self) {
                try set.answer(.append(build(), [], isPrimary: true), from: who, at: 0)
            }
        }
        #expect(try set.put(build()).builds.map(\.cancelledBy) == [""])
        _ = try set.answer(cancel, from: caller("ops", of: "pr", admin: true), at: 0)
        #expect(try set.put(build()).builds.map(\.cancelledBy) == ["ops"])
    }

    @Test func `lose a silent build until it returns, and delete an old one`() throws {
        var set = try fixture.open()
        try set.put(build(), [1])
        set.sweep(at: 14_999)
        #expect(set.metrics.builds == [.running: 1])
        set.sweep(at: 15_000)
        set.sweep(at: 17_000)
        #expect(set.metrics.builds == [.running: 0, .lost: 1])
        #expect(try set.put(build(), at: 20_000).builds.map(\.outcome) == [.running])
        set.sweep(at: 120_000)
        #expect(fixture.files.count == 2)
        set.sweep(at: 120_001)
        #expect(fixture.files == ["deleted"] && set.metrics.bytes == 0)
    }

    @Test func `evict the oldest finished builds of the largest class`() throws {
        var set = try fixture.open()
        try set.put(build(0, .succeeded), [1])
        try set.put(build(1, of: "pr"), [1], at: 1)
        for number in 2...20 {
            try set.put(build(number, .failed, of: "pr"), Array(repeating: 0, count: 200 << 10), at: Int64(number))
            #expect(set.metrics.bytes <= 1 << 20)
        }
        #expect(try set.all().map(\.startedAt) == [20, 19, 18, 17, 1, 0])
        #expect(fixture.files.count { $0 != "deleted" } == 12)
    }

    @Test func `cut a log at a quarter of the budget, and keep the outcome`() throws {
        var set = try fixture.open()
        let answer = try set.put(build(0, .failed), Array(repeating: 0, count: 300 << 10))
        #expect(answer.chunks.map(\.stream) == [.stages])
        #expect(answer.builds[0].isLogTruncated && answer.builds[0].outcome == .failed)
        #expect(try set.log()?.count == 256 << 10)
    }

    @Test func `outlive a restart, except a damaged one`() throws {
        var set = try fixture.open()
        for number in 0...1 { try set.put(build(number, .succeeded), [7]) }
        try StreamFile(path: fixture.root.appending(build(1).id + ".summary")).write([0, 0, 0], at: 0)
        set = try fixture.open()
        #expect(try set.all() == [build(0, .succeeded)])
        #expect(try set.log() == [7])
        #expect(fixture.files == [build().id + ".log", build().id + ".summary"])
    }

    @Test func `count only what happens while they are the primary`() throws {
        var (set, summary) = (try fixture.open(), build())
        summary.counts.repoHits = 5
        try set.put(summary, isPrimary: false)
        summary.counts.repoHits = 7
        summary.outcome = .succeeded
        for _ in 1...2 { try set.put(summary) }
        #expect(set.metrics.hits["repo"] == 2 && set.metrics.builds == [.succeeded: 1])
    }
}
