// What a ledger forgets: records that count no more, once nobody is left who read them as something else.
import Digests
import Etcd
import EtcdTesting
import Ledgers
import TestSupport
import Testing

@Suite(
    .tags(.io), .enabled(if: RealCluster.isExpected, Comment(rawValue: RealCluster.missing)), .timeLimit(.minutes(5)))
struct `What counts no more in etcd` {
    private static let repo = "registry.example.com/shop"
    private static let states: [(String, Publication.State)] = [
        ("won", .won), ("tagged", .tagged), ("cleaned", .cleaned), ("rejected", .rejected), ("late", .tagged),
    ]

    @Test func `is forgotten when it has not changed for a month`() async throws {
        try await RealCluster.run { cluster in
            let client = try cluster.client()
            let all = Self.states.map { name, state in Samples.publication(name, nonce: name, state: state) }
            try await MeshLedger.restore(all, of: Self.repo, to: client)
            _ = try await MeshLedger.initialise(client, epoch: RealLedger.epoch)
            /// What is left when all are to be forgotten after so many months.
            func left(after months: Int64) async throws -> Set<String> {
                let mesh = MeshLedger(client, epoch: RealLedger.epoch, now: { months * QuietNote.span })
                try await mesh.repo(named: Self.repo).forget(all.map(\.id))
                return Set(try await mesh.repo(named: Self.repo).page(after: nil).publications.map(\.nonce))
            }
            #expect(try await left(after: 1) == ["won", "tagged", "cleaned", "rejected", "late"])
            let mesh = MeshLedger(client, epoch: RealLedger.epoch)
            let end = try await RealLedger.run(mesh) {
                try await mesh.repo(named: Self.repo).mark(all[4], as: .cleaned)
            }
            #expect(end == .cleaned)
            #expect(try await left(after: 2) == ["won", "tagged", "late"])
            #expect(try await left(after: 2) == ["won", "tagged", "late"])
            #expect(try await left(after: 3) == ["won", "tagged"])
            try await client.shutdown()
        }
    }

    /// Its stage id is free again, and its digest's list as it was before.
    @Test func `is as if it had never been published once it is forgotten`() async throws {
        try await RealCluster.run { cluster in
            let client = try cluster.client()
            let cleaned = Samples.publication("a", state: .cleaned)
            try await MeshLedger.restore([cleaned], of: Self.repo, to: client)
            _ = try await MeshLedger.initialise(client, epoch: RealLedger.epoch)
            let mesh = MeshLedger(client, epoch: RealLedger.epoch)
            let version = try await mesh.repo(named: Self.repo).publications(of: cleaned.id.digest).version
            for months in Int64(1)...2 {
                let later = MeshLedger(client, epoch: RealLedger.epoch, now: { months * QuietNote.span })
                try await later.repo(named: Self.repo).forget([cleaned.id])
            }
            let other = Samples.publication("a", content: "b", nonce: "2")
            let end = try await RealLedger.run(mesh) {
                try await mesh.repo(named: Self.repo).append(other, on: version)
            }
            #expect(end == .won)
            #expect(try await mesh.repo(named: Self.repo).page(after: nil).publications == [other])
            try await client.shutdown()
        }
    }
}

@Suite struct `A note of when nothing had changed` {
    @Test func `is written once a month`() throws {
        let first = try #require(QuietNote.next(after: nil, at: 0, now: 5))
        #expect(first.revision == 0)
        #expect(QuietNote.next(after: first, at: 7, now: 4 + QuietNote.span) == nil)
        let second = try #require(QuietNote.next(after: first, at: 7, now: 5 + QuietNote.span))
        #expect(second.revision == 7)
    }

    @Test func `proves nothing when a clock of the future wrote it`() throws {
        let first = try #require(QuietNote.next(after: nil, at: 0, now: 5))
        let future = try #require(QuietNote.next(after: first, at: 7, now: 9 * QuietNote.span))
        let right = try #require(QuietNote.next(after: future, at: 8, now: 6))
        #expect(right.revision == 7)
        #expect(QuietNote.next(after: right, at: 9, now: 7) == nil)
    }
}
