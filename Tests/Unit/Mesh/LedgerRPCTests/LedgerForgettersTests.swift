// Who may have a voter forget records that count no more.
import Digests
import Etcd
import EtcdTesting
import LedgerRPC
import Ledgers
import MeshProtocol
import RPC
import TestSupport
import Testing

@Suite(
    .tags(.io), .enabled(if: RealCluster.isExpected, Comment(rawValue: RealCluster.missing)), .timeLimit(.minutes(5)))
struct `Records that count no more` {
    @Test func `are forgotten for builds that may add some`() async throws {
        let answers = try await RealCluster.run { cluster in
            let client = try cluster.client()
            _ = try await MeshLedger.initialise(client, epoch: "epoch")
            let voter = LedgerService.open(MeshLedger(client, epoch: "epoch"))
            let question = LedgerQuery.Question.forget([StageID(digest: StageDigest(of: ["x"]), timestamp: 1)])
            let ann = PeerIdentity(name: "ann", role: .client, classes: ["ci"])
            var answers: [LedgerAnswer] = []
            for buildClass in ["ci", "guest"] {
                answers.append(
                    await voter.answer(LedgerQuery(question, repo: "h/shop", buildClass: buildClass), from: ann))
            }
            try await client.shutdown()
            return answers
        }
        #expect(answers.first == .forgotten)
        guard case .failed(let failure)? = answers.last else {
            Issue.record("\(answers)")
            return
        }
        #expect(failure.kind == .refused)
    }
}
