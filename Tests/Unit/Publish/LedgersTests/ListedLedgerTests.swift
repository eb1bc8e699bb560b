// Listing a ledger: in etcd, and in the simulated one.
import Digests
import Etcd
import EtcdTesting
import LedgerTesting
import Ledgers
import MeshSimulation
import TestSupport
import Testing

@Suite(.tags(.io), .timeLimit(.minutes(5))) struct `A listed ledger` {
    private static func record(_ publications: [Publication], in ledger: any Ledger) async throws {
        for publication in publications {
            let list = try await ledger.publications(of: publication.id.digest)
            #expect(try await ledger.append(publication, on: list.version) == .won)
        }
    }

    private static func all(_ ledger: any ListedLedger) async throws -> [Publication] {
        var (found, cursor): ([Publication], LedgerCursor?) = ([], nil)
        repeat {
            let page = try await ledger.page(after: cursor)
            found += page.publications
            cursor = page.next
        } while cursor != nil
        return found
    }

    @Test(arguments: World.listed) func `is listed page by page, by digest and time`(_ world: World) async throws {
        try await world.runListed { ledger in
            #expect(try await Self.all(ledger).isEmpty)
            var publications = (0..<5).flatMap { number in
                (1...2).map { Samples.publication("d\(number)", at: Int64($0), nonce: "\(number)-\($0)") }
            }
            try await Self.record(publications, in: ledger)
            try await ledger.mark(publications[0], as: .tagged)
            publications[0].state = .tagged
            publications.sort { ($0.id.digest, $0.id.timestamp) < ($1.id.digest, $1.id.timestamp) }
            #expect(try await Self.all(ledger) == publications)
        }
    }

    @Test(arguments: World.listed) func `is listed from any record on, as it is by then`(_ world: World) async throws {
        try await world.runListed { ledger in
            let publications = (0..<5).map { Samples.publication("d\($0)") }.sorted { $0.id.digest < $1.id.digest }
            try await Self.record(publications, in: ledger)
            try await ledger.mark(publications[4], as: .tagged)
            let page = try await ledger.page(after: LedgerCursor(after: publications[2].id))
            #expect(page.publications.map(\.id) == publications[3...].map(\.id))
            #expect(page.publications.last?.state == .tagged)
        }
    }
}

@Suite(
    .tags(.io), .enabled(if: RealCluster.isExpected, Comment(rawValue: RealCluster.missing)), .timeLimit(.minutes(5)))
struct `A ledger in etcd` {
    private static let repo = RepoID(name: "test")

    @Test func `of another epoch, or of none, takes nothing`() async throws {
        try await RealCluster.run { cluster in
            let client = try cluster.client()
            #expect(try await MeshLedger.epoch(of: client) == nil)
            let publication = Samples.publication("a")
            let unmade = MeshLedger(client, epoch: "one").repo(Self.repo)
            await #expect(throws: LedgerError.notInitialised) {
                try await unmade.publications(of: publication.id.digest)
            }
            #expect(try await MeshLedger.initialise(client, epoch: "one") == "one")
            #expect(try await MeshLedger.initialise(client, epoch: "two") == "one")
            #expect(try await MeshLedger.epoch(of: client) == "one")
            let other = MeshLedger(client, epoch: "two")
            let refusal = LedgerError.otherEpoch(known: "two", found: "one")
            await withTaskGroup { group in
                group.addTask { await other.run() }
                let ledger = other.repo(Self.repo)
                await #expect(throws: refusal) {
                    try await ledger.publications(of: publication.id.digest)
                }
                await #expect(throws: refusal) { try await ledger.append(publication, on: .init(0)) }
                await #expect(throws: refusal) { try await ledger.mark(publication, as: .tagged) }
                await #expect(throws: refusal) { _ = try await ledger.page(after: nil) }
                group.cancelAll()
            }
            await #expect(throws: LedgerError.self) {
                try await other.repo(Self.repo).append(publication, on: .init(0))
            }
            let nothing = try await client.get(Get(.all(startingWith: Array("weft/p/".utf8))))
            #expect(nothing.count == 0)
            try await client.shutdown()
        }
    }

    /// Who only reads is answered all the same.
    @Test func `that is full says so before anything is proposed`() async throws {
        try await RealCluster.run(1, change: { $0.quotaBytes = 1 << 20 }) { cluster in
            let client = try cluster.client()
            let ledger = MeshLedger(client, epoch: try await MeshLedger.initialise(client, epoch: "one"))
            try await ledger.requireReady()
            await #expect(throws: EtcdError.self) { try await client.fill() }
            await #expect(throws: LedgerError.full) { try await ledger.requireReady() }
            #expect(try await MeshLedger.epoch(of: client) == "one")
            try await client.shutdown()
        }
    }

    @Test func `that is full takes no publication`() async throws {
        try await RealCluster.run(1, change: { $0.quotaBytes = 1 << 20 }) { cluster in
            try await RealLedger.run(cluster) { mesh, client in
                await #expect(throws: EtcdError.self) { try await client.fill() }
                let (ledger, publication) = (mesh.repo(Self.repo), Samples.publication("a"))
                let version = try await ledger.publications(of: publication.id.digest).version
                await #expect(throws: LedgerError.full) { try await ledger.propose(publication, on: version) }
                #expect(try await ledger.publications(of: publication.id.digest).publications == [])
            }
        }
    }

    @Test func `keeps repos apart`() async throws {
        try await RealCluster.run { cluster in
            try await RealLedger.run(cluster) { mesh, _ in
                let (one, two) = (mesh.repo(RepoID(name: "one")), mesh.repo(RepoID(name: "two")))
                let publication = Samples.publication("a")
                let version = try await one.publications(of: publication.id.digest).version
                let proposed = try await one.append(publication, on: version)
                #expect(proposed == .won)
                #expect(try await two.publications(of: publication.id.digest).publications == [])
                #expect(try await two.page(after: nil).publications == [])
                let child = Samples.publication("c", parents: [publication.asParent])
                #expect(try await two.append(child, on: version) == .parentChanged(publication.id))
            }
        }
    }

    /// A voter is told the name of a publication and its manifest, and reads no record for a mark.
    @Test func `marks what is named, by how it was seen`() async throws {
        try await RealCluster.run { cluster in
            try await RealLedger.run(cluster) { mesh, _ in
                let (ledger, one) = (mesh.repo(Self.repo), Samples.publication("a"))
                let list = try await ledger.publications(of: one.id.digest)
                #expect(try await ledger.append(one, on: list.version) == .won)
                await #expect(throws: LedgerError.self) {
                    try await ledger.mark(one.id, BlobDigest(of: [9]), seen: .won, as: .rejected)
                }
                #expect(try await ledger.mark(one.id, one.manifest, seen: .won, as: .tagged) == .tagged)
                #expect(try await ledger.mark(one.id, one.manifest, seen: .won, as: .rejected) == .tagged)
                #expect(try await ledger.mark(one.id, one.manifest, seen: .tagged, as: .rejected) == .rejected)
            }
        }
    }

    @Test func `takes nothing on a list that is yet to come`() async throws {
        try await RealCluster.run { cluster in
            try await RealLedger.run(cluster) { mesh, _ in
                let (ledger, publication) = (mesh.repo(Self.repo), Samples.publication("a"))
                for version in [1_000_000, Int64.max - 1, .max] {
                    await #expect(throws: LedgerError.self) {
                        try await ledger.propose(publication, on: .init(version))
                    }
                }
                let list = try await ledger.publications(of: publication.id.digest)
                #expect(list.publications == [])
            }
        }
    }

    @Test(.tags(.slow)) func `lists the newest of a stage that was published very often`() async throws {
        try await RealCluster.run { cluster in
            try await RealLedger.run(cluster) { mesh, _ in
                let ledger = mesh.repo(Self.repo)
                for time in 1...Int64(PublicationLimits.publicationsMax + 2) {
                    // Versions are those of the whole ledger, and this list stays short.
                    let version = try await ledger.publications(of: Samples.digest("b")).version
                    #expect(try await ledger.append(Samples.publication("a", at: time), on: version) == .won)
                }
                let list = try await ledger.publications(of: Samples.digest("a"))
                #expect(
                    list.publications.map(\.id.timestamp) == Array(3...Int64(PublicationLimits.publicationsMax + 2)))
            }
        }
    }

    @Test(.tags(.slow)) func `takes a page that is as large as can be`() async throws {
        try await RealCluster.run { cluster in
            try await RealLedger.run(cluster) { mesh, _ in
                let ledger = mesh.repo(Self.repo)
                let image = Publication.Image(
                    manifestBytes: [UInt8](repeating: 32, count: PublicationLimits.manifestBytesMax),
                    config: Samples.publication("a").image.config, diffIDs: [])
                let version = try await ledger.publications(of: Samples.digest("d0")).version
                try await withThrowingDiscardingTaskGroup { group in
                    for number in 0..<410 {
                        group.addTask {
                            let publication = Publication(id: Samples.id("d\(number)", 1), nonce: "n", image: image)
                            let proposed = try await ledger.append(publication, on: version)
                            #expect(proposed == .won)
                        }
                    }
                }
                let first = try await ledger.page(after: nil)
                #expect(first.publications.count == 400 && first.next != nil)
                let second = try await ledger.page(after: first.next)
                #expect(second.publications.count == 10 && second.next == nil)
            }
        }
    }
}
