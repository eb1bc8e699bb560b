// A repo that builds call by two names: what is published under one is there under the other.
import Digests
import Etcd
import EtcdTesting
import Images
import Ledgers
import MeshProtocol
import TestSupport
import Testing

@testable import LedgerRPC

@Suite(
    .tags(.io), .enabled(if: RealCluster.isExpected, Comment(rawValue: RealCluster.missing)), .timeLimit(.minutes(5)))
struct `A repo of two names` {
    private static let now: Int64 = 1_700_000_000_000
    private static let repos = ["a:5080/shop", "b:5080/shop"]
    private static let names = RepoNames(groups: [["registry.example.com/shop"] + repos])

    /// Both chose from the list before there was anything.
    @Test func `takes one of two proposals`() async throws {
        let answers = try await RealCluster.run { cluster in
            let client = try cluster.client()
            _ = try await MeshLedger.initialise(client, epoch: "epoch")
            let agreed = try await MeshLedger.agree(on: Self.names, as: "a", among: [], client)
            let answers = await Self.propose(to: MeshLedger(client, epoch: "epoch", names: agreed))
            try await client.shutdown()
            return answers
        }
        #expect(answers.first == .won)
        guard case .lost(let found)? = answers.last else {
            Issue.record("\(answers)")
            return
        }
        #expect(found.records.map(\.id.timestamp) == [Self.now])
    }

    /// Its clients ask the next voter.
    @Test func `is a matter for others when a voter knows but one of them`() async throws {
        let answers = try await RealCluster.run { cluster in
            let client = try cluster.client()
            _ = try await MeshLedger.initialise(client, epoch: "epoch")
            let voter = LedgerService.open(MeshLedger(client, epoch: "epoch"))
            let question = LedgerQuery.Question.publications(StageDigest(of: ["x"]))
            let before = await voter.answer(question, repo: Self.repos[0])
            _ = try await MeshLedger.agree(on: Self.names, as: "a", among: [], client)
            let after = await voter.answer(question, repo: Self.repos[0])
            try await client.shutdown()
            return [before, after]
        }
        guard case .records? = answers.first, case .failed(let failure)? = answers.last else {
            Issue.record("\(answers)")
            return
        }
        #expect(failure.kind == .unavailable)
    }

    private static func propose(to ledger: MeshLedger) async -> [LedgerAnswer] {
        async let _: Void = ledger.run()
        let voter = LedgerService.open(ledger, now: now)
        let digest = StageDigest(of: ["x"])
        let list = await voter.answer(.publications(digest), repo: repos[0])
        guard case .records(let records) = list else { return [list] }
        var answers: [LedgerAnswer] = []
        for (number, name) in repos.enumerated() {
            let config = BlobDigest(of: [UInt8(number)])
            let publication = Publication(
                id: StageID(digest: digest, timestamp: now + Int64(number)), nonce: name,
                image: .init(manifestBytes: Array(name.utf8), config: config, diffIDs: []))
            guard let record = try? LedgerRecord(publication) else { continue }
            answers.append(await voter.answer(.propose(record, version: records.version), repo: name))
        }
        return answers
    }
}
