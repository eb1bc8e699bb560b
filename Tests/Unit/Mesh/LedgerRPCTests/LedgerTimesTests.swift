// Publications that are dated ahead: one from a wrong clock would displace all that come after it.
import Digests
import Etcd
import EtcdTesting
import Ledgers
import MeshProtocol
import TestSupport
import Testing

@testable import LedgerRPC

@Suite(
    .tags(.io), .enabled(if: RealCluster.isExpected, Comment(rawValue: RealCluster.missing)), .timeLimit(.minutes(5)))
struct `A publication ahead of its voter's clock` {
    private static let now: Int64 = 1_700_000_000_000
    private static let minute: Int64 = 60_000
    private static let repo = "h/shop"

    /// Who reads a tag may have another clock than the voter, which may have another one than who made it.
    @Test func `is refused beyond ten minutes, and one that was a tag before beyond twenty`() async throws {
        let ends = try await RealCluster.run { cluster in
            let client = try cluster.client()
            _ = try await MeshLedger.initialise(client, epoch: "epoch")
            let ends = await Self.propose(to: MeshLedger(client, epoch: "epoch"))
            try await client.shutdown()
            return ends
        }
        #expect(ends == [.won, .refused, .won, .refused])
    }

    private static func propose(to ledger: MeshLedger) async -> [ProposalEnd] {
        async let _: Void = ledger.run()
        let voter = LedgerService.open(ledger, now: now)
        let proposals: [(Publication.Origin, ahead: Int64)] = [
            (.proposal, 10 * minute), (.proposal, 10 * minute + 1), (.tag, 20 * minute), (.tag, 20 * minute + 1),
        ]
        var ends: [ProposalEnd] = []
        for (origin, ahead) in proposals {
            let digest = StageDigest(of: ["\(ahead)"])
            let publication = Publication(
                id: StageID(digest: digest, timestamp: now + ahead), nonce: "n",
                image: .init(manifestBytes: [1], config: BlobDigest(of: [1]), diffIDs: []), origin: origin)
            guard case .records(let records) = await voter.answer(.publications(digest), repo: repo),
                let record = try? LedgerRecord(publication)
            else { continue }
            ends.append(ProposalEnd(await voter.answer(.propose(record, version: records.version), repo: repo)))
        }
        return ends
    }
}
