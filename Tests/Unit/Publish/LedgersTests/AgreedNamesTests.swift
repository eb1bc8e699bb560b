// Names of one repo, as voters agree on them whose configs differ: its records are in one place, whoever is asked.
import Digests
import Etcd
import EtcdTesting
import Images
import TestSupport
import Testing

@testable import Ledgers

@Suite(
    .tags(.io), .enabled(if: RealCluster.isExpected, Comment(rawValue: RealCluster.missing)), .timeLimit(.minutes(5)))
struct `Names of a repo` {
    private static let none = RepoNames(groups: [])
    private static let both = RepoNames(groups: [["a.corp", "b.corp"]])

    @Test func `are those that most voters' configs say`() async throws {
        try await RealCluster.run { cluster in
            let client = try cluster.client()
            func start(_ voter: String, _ names: RepoNames) async throws -> AgreedNames {
                try await MeshLedger.agree(on: names, as: voter, among: ["x", "y", "z"], client)
            }
            let first = try await start("x", Self.both)
            #expect(first.names == Self.both && first.replaced == Self.none && first.revision > 0)
            // One that was forgotten, and started again and again.
            for _ in 0..<2 {
                let forgotten = try await start("z", Self.none)
                #expect(forgotten.names == Self.both && forgotten.replaced == nil)
                #expect(forgotten.revision == first.revision)
            }
            #expect(try await start("y", Self.both).revision == first.revision)
            // They are taken back, one config after the other.
            let last = try await start("x", Self.none)
            #expect(last.names == Self.none && last.replaced == Self.both && last.revision > first.revision)
            #expect(try await start("y", Self.none).revision == last.revision)
            try await client.shutdown()
        }
    }

    @Test func `are no matter of those that are voters no more`() async throws {
        try await RealCluster.run { cluster in
            let client = try cluster.client()
            for voter in ["x", "y"] {
                _ = try await MeshLedger.agree(on: Self.both, as: voter, among: ["x", "y"], client)
            }
            let agreed = try await MeshLedger.agree(on: Self.none, as: "z", among: ["z"], client)
            #expect(agreed.names == Self.none)
            try await client.shutdown()
        }
    }

    /// Whoever speaks to it looks again when another one has changed them.
    @Test func `are those of the config that changed last where nobody votes`() async throws {
        try await RealCluster.run { cluster in
            let client = try cluster.client()
            func speak(_ node: String, _ names: RepoNames) async throws -> AgreedNames {
                try await MeshLedger.agree(on: names, as: node, among: [], client)
            }
            let others = RepoNames(groups: [["a.corp", "c.corp"]])
            #expect(try await speak("x", Self.both).names == Self.both)
            let last = try await speak("y", others)
            #expect(last.names == others && last.replaced == Self.both)
            // "z" was never told of any.
            for (node, names) in [("x", Self.both), ("y", others), ("x", Self.both), ("z", Self.none)] {
                let agreed = try await speak(node, names)
                #expect(agreed.names == others && agreed.replaced == nil && agreed.revision == last.revision)
            }
            #expect(try await speak("y", Self.none).names == Self.none)
            try await client.shutdown()
        }
    }

    /// The list was read under one name at a voter that did not know of the other, and there was something under that.
    @Test func `make a list old that was read before them`() async throws {
        try await RealCluster.run { cluster in
            let client = try cluster.client()
            _ = try await MeshLedger.initialise(client, epoch: RealLedger.epoch)
            let first = Samples.publication("s", at: 1, nonce: "1")
            let old = MeshLedger(client, epoch: RealLedger.epoch)
            let read = try await RealLedger.run(old) {
                let empty = try await old.repo(named: "a.corp/shop").publications(of: first.id.digest)
                #expect(try await old.repo(named: "a.corp/shop").append(first, on: empty.version) == .won)
                return try await old.repo(named: "b.corp/shop").publications(of: first.id.digest)
            }
            #expect(read.publications == [])
            let agreed = try await MeshLedger.agree(on: Self.both, as: "x", among: [], client)
            let new = MeshLedger(client, epoch: RealLedger.epoch, names: agreed)
            let proposed = try await RealLedger.run(new) {
                let second = Samples.publication("s", at: 2, content: "b", nonce: "2")
                return try await new.repo(named: "b.corp/shop").append(second, on: read.version)
            }
            guard case .lost(let list) = proposed else {
                Issue.record("it was published twice: \(proposed)")
                return
            }
            #expect(list.publications == [first])
            try await client.shutdown()
        }
    }

    @Test func `make a listing begin anew that began before them`() async throws {
        try await RealCluster.run { cluster in
            let client = try cluster.client()
            _ = try await MeshLedger.initialise(client, epoch: RealLedger.epoch)
            let old = MeshLedger(client, epoch: RealLedger.epoch)
            let version = try await old.repo(named: "b.corp/shop").page(after: nil).version
            let agreed = try await MeshLedger.agree(on: Self.both, as: "x", among: [], client)
            let ledger = MeshLedger(client, epoch: RealLedger.epoch, names: agreed).repo(named: "b.corp/shop")
            let last = Samples.id("s", 1)
            await #expect(throws: ListingTooOld.self) {
                _ = try await ledger.page(after: LedgerCursor(last: last, version: version))
            }
            // One that is of no moment goes on.
            #expect(try await ledger.page(after: LedgerCursor(after: last)).publications == [])
            try await client.shutdown()
        }
    }

    @Test func `end what a voter does that knows others`() async throws {
        try await RealCluster.run { cluster in
            let client = try cluster.client()
            _ = try await MeshLedger.initialise(client, epoch: RealLedger.epoch)
            let publication = Samples.publication("s")
            let old = MeshLedger(client, epoch: RealLedger.epoch)
            let ledger = old.repo(named: "b.corp/shop")
            let version = try await ledger.publications(of: publication.id.digest).version
            #expect(try await old.isCurrent())
            _ = try await MeshLedger.agree(on: Self.both, as: "x", among: [], client)
            #expect(try await !old.isCurrent())
            try await RealLedger.run(old) {
                await #expect(throws: LedgerError.self) {
                    try await ledger.publications(of: publication.id.digest)
                }
                await #expect(throws: LedgerError.self) { try await ledger.append(publication, on: version) }
                await #expect(throws: LedgerError.self) { try await ledger.mark(publication, as: .tagged) }
                await #expect(throws: LedgerError.self) { try await old.note(repo: "b.corp/shop") }
            }
            let nothing = try await client.get(Get(.all(startingWith: Array("weft/p/".utf8))))
            #expect(nothing.count == 0)
            try await client.shutdown()
        }
    }

    /// Builds that began before still have to mark what they published.
    @Test func `bring along what was recorded under each of them`() async throws {
        try await RealCluster.run { cluster in
            let client = try cluster.client()
            _ = try await MeshLedger.initialise(client, epoch: RealLedger.epoch)
            let publications = (0..<20).map { Samples.publication("s\($0)") }
            let old = MeshLedger(client, epoch: RealLedger.epoch)
            try await RealLedger.run(old) {
                try await old.note(repo: "b.corp/shop")
                let ledger = old.repo(named: "b.corp/shop")
                for publication in publications {
                    let version = try await ledger.publications(of: publication.id.digest).version
                    #expect(try await ledger.append(publication, on: version) == .won)
                }
            }
            let agreed = try await MeshLedger.agree(on: Self.both, as: "x", among: [], client)
            let new = MeshLedger(client, epoch: RealLedger.epoch, names: agreed)
            for _ in 0..<2 { try await new.gather() }
            #expect(try await new.repos() == ["a.corp/shop"])
            try await RealLedger.run(new) {
                #expect(try await new.repo(named: "b.corp/shop").mark(publications[0], as: .tagged) == .tagged)
                let page = try await new.repo(named: "a.corp/shop").page(after: nil)
                #expect(Set(page.publications) == Set([publications[0].marked(.tagged)] + publications.dropFirst()))
            }
            try await client.shutdown()
        }
    }

    /// No voter answers until all are there.
    @Test func `bring along as much at once as etcd takes`() async throws {
        try await RealCluster.run(change: { $0.transactionOperationsMax = 128 }) { cluster in
            let client = try cluster.client()
            let small = (0..<60).map { Samples.publication("s\($0)") }
            let image = Publication.Image(
                manifestBytes: [UInt8](repeating: 32, count: PublicationLimits.manifestBytesMax),
                config: small[0].image.config, diffIDs: [])
            let large = (0..<20).map { Publication(id: Samples.id("l\($0)", 1), nonce: "n", image: image) }
            let ledger = try await Self.gathered([("b.corp/small", small), ("b.corp/large", large)], client)
            for (name, publications) in [("a.corp/small", small), ("a.corp/large", large)] {
                let page = try await ledger.repo(named: name).page(after: nil)
                #expect(Set(page.publications) == Set(publications))
            }
            // The new name of each is written, its records in one transaction or two, and the other name goes.
            let revision = try await client.get(Get(.one(Array("weft/names".utf8)))).revision
            #expect(revision == ledger.epoch.namesRevision + 3 + 4)
            try await client.shutdown()
        }
    }

    /// Builds met it under each, and some found out more.
    @Test func `leave a stage the state that has gone furthest under any of them`() async throws {
        // Under the name that counts, under the other one, and in the end.
        let states: [(Publication.State, Publication.State, Publication.State)] = [
            (.tagged, .rejected, .rejected), (.cleaned, .rejected, .rejected), (.rejected, .tagged, .rejected),
            (.rejected, .cleaned, .rejected), (.tagged, .cleaned, .cleaned), (.cleaned, .tagged, .cleaned),
            (.won, .tagged, .tagged), (.tagged, .won, .tagged),
        ]
        let main = states.enumerated().map { Samples.publication("s\($0.offset)", state: $0.element.0) }
        let other = states.enumerated().map { Samples.publication("s\($0.offset)", state: $0.element.1) }
        let expected = states.enumerated().map { Samples.publication("s\($0.offset)", state: $0.element.2) }
        // What was said of other bytes says nothing of these.
        let (ours, theirs) = (Samples.publication("t"), Samples.publication("t", content: "b", state: .rejected))
        try await RealCluster.run { cluster in
            let client = try cluster.client()
            let records = [("a.corp/shop", main + [ours]), ("b.corp/shop", other + [theirs])]
            let page = try await Self.gathered(records, client).repo(named: "a.corp/shop").page(after: nil)
            #expect(Set(page.publications) == Set(expected + [ours]))
            try await client.shutdown()
        }
    }

    /// A ledger that had `records` under each name when both were agreed on.
    private static func gathered(
        _ records: [(String, [Publication])], _ client: EtcdClient
    ) async throws -> MeshLedger {
        for (name, publications) in records { try await MeshLedger.restore(publications, of: name, to: client) }
        _ = try await MeshLedger.initialise(client, epoch: RealLedger.epoch)
        let agreed = try await MeshLedger.agree(on: both, as: "x", among: [], client)
        let ledger = MeshLedger(client, epoch: RealLedger.epoch, names: agreed)
        try await ledger.gather()
        return ledger
    }
}
