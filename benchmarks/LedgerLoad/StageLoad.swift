// Made-up stages in weft's ledger, whose voters may be changing their leader meanwhile.
import Digests
import Etcd
import Foundation
import Ledgers

struct StageLoad: Sendable {
    private static let epoch = "benchmark"
    /// A manifest of some ten layers.
    private static let manifestBytes = 1_500
    private static let timestamp: Int64 = 1_700_000_000_000
    /// Who is not answered for longer than this fails.
    private static let outageMax = Duration.seconds(30)
    private static let pause = Duration.milliseconds(20)

    private let client: EtcdClient
    private let mesh: MeshLedger
    private let ledger: EtcdLedger
    private let name: String
    /// Read before anything was published: a stage that has no publication yet is published on it.
    private let first: PublicationList.Version

    /// - Parameter repo: whose records they are; nil: one that no build calls so.
    init(_ client: EtcdClient, repo: String?, name: String) async throws {
        self.client = client
        self.name = name
        _ = try await MeshLedger.initialise(client, epoch: Self.epoch)
        mesh = MeshLedger(client, epoch: Self.epoch)
        ledger = mesh.repo(RepoID(name: repo ?? "load"))
        first = try await ledger.publications(of: StageDigest(of: [name])).version
    }

    /// Until its task is cancelled.
    func run() async { await mesh.run() }

    func list(_ number: Int) async throws -> PublicationList {
        try await patiently { try await ledger.publications(of: digest(number)) }
    }

    func create(_ number: Int) async throws {
        let bytes = [UInt8](repeating: 7, count: Self.manifestBytes)
        let key = Array("bare/\(digest(number))".utf8)
        _ = try await client.transact(Transaction([.isAbsent(key)], then: [.put(key: key, value: bytes)]))
    }

    /// - Parameter version: that of the digest's list; nil: nobody published the stage yet.
    func publish(_ number: Int, on version: PublicationList.Version? = nil) async throws -> Publication {
        let digest = digest(number)
        let config = BlobDigest(of: Array("\(digest)".utf8))
        let filler = String(repeating: "a", count: Self.manifestBytes)
        let publication = Publication(
            id: StageID(digest: digest, timestamp: Self.timestamp), nonce: name,
            image: .init(manifestBytes: Array("\(digest) \(filler)".utf8), config: config, diffIDs: [config]))
        let proposed = try await patiently { try await ledger.append(publication, on: version ?? first) }
        guard proposed == .won else { throw LoadError(description: "\(name) \(number) was published before") }
        return publication
    }

    func publishAndTag(_ number: Int, _ tags: TagLoad?) async throws {
        let publication = try await publish(number, on: try await list(number).version)
        try await tags?.put("\(publication.id)")
        _ = try await patiently { try await ledger.mark(publication, as: .tagged) }
    }

    private func digest(_ number: Int) -> StageDigest { StageDigest(of: ["\(name) \(number)"]) }

    /// Asks again until voters agree again.
    private func patiently<Value>(_ ask: () async throws -> Value) async throws -> Value {
        let start = ContinuousClock.now
        while true {
            do { return try await ask() } catch let error as LedgerError {
                guard start.duration(to: .now) < Self.outageMax else { throw error }
                try await Task.sleep(for: Self.pause)
            }
        }
    }
}

struct LoadError: Error, CustomStringConvertible { let description: String }
