// Which manifests and configs a voter serves, and which configs it caches.
import Digests
import Etcd
import EtcdTesting
import LedgerRPC
import Ledgers
import MeshProtocol
import Synchronization
import TestSupport
import Testing

@Suite(
    .tags(.io), .enabled(if: RealCluster.isExpected, Comment(rawValue: RealCluster.missing)), .timeLimit(.minutes(5)))
struct `Documents of stages` {
    private static func publication(_ word: String) -> Publication {
        Publication(
            id: StageID(digest: StageDigest(of: [word]), timestamp: 1_700_000_000_000), nonce: word,
            image: .init(manifestBytes: Array("of \(word)".utf8), config: BlobDigest(of: config(word)), diffIDs: []))
    }

    private static func config(_ word: String) -> [UInt8] { Array(word.utf8) }

    @Test func `are those of tagged records, with no config but the recorded one`() async throws {
        let states: [String: [Publication.State]] = [
            "tagged": [.tagged], "forged": [.tagged], "won": [], "cleaned": [.tagged, .cleaned],
            "rejected": [.rejected],
        ]
        let words = ["tagged", "forged", "won", "cleaned", "rejected", "unknown"]
        let ids = words.map { Self.publication($0).id }
        let cached = Mutex<[BlobDigest: [UInt8]]>([:])
        let configs = LedgerService.ConfigCache(
            read: { digest in cached.withLock { $0[digest] } },
            write: { config in cached.withLock { $0[BlobDigest(of: config)] = config } })
        let answers = try await RealCluster.run { cluster in
            let client = try cluster.client()
            _ = try await MeshLedger.initialise(client, epoch: "epoch")
            let ledger = MeshLedger(client, epoch: "epoch")
            async let _: Void = ledger.run()
            let repo = ledger.repo(named: "h/shop")
            for (word, marks) in states {
                var publication = Self.publication(word)
                _ = try await repo.propose(publication, on: repo.publications(of: publication.id.digest).version)
                for state in marks { publication.state = try await repo.mark(publication, as: state) }
            }
            let voter = LedgerService.open(ledger, configs: configs)
            let offered = zip(ids, words).map {
                LedgerDocuments(id: $0, config: Self.config($1 == "forged" ? "other" : $1))
            }
            let answers = [
                await voter.answer(.keepConfigs(offered), repo: "h/shop"),
                await voter.answer(.documents(ids), repo: "h/shop"),
                await voter.answer(.documents(ids), repo: "h/other"),
            ]
            try await client.shutdown()
            return answers
        }
        let served = [
            LedgerDocuments(id: ids[0], manifest: Array("of tagged".utf8), config: Self.config("tagged")),
            LedgerDocuments(id: ids[1], manifest: Array("of forged".utf8), config: []),
        ]
        #expect(answers == [.configsKept, .documents(served), .documents([])])
        #expect(cached.withLock { Array($0.values) } == [Self.config("tagged")])
    }

    @Test func `have the same limits in the ledger and in messages`() {
        #expect(StageDocuments.batchMax == LedgerLimits.documentsMax)
        #expect(max(StageDocuments.configBytesMax, PublicationLimits.manifestBytesMax) <= LedgerLimits.documentBytesMax)
    }
}
