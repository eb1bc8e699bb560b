// What a build hears of the ledger before it has anything to publish.
import Etcd
import EtcdTesting
import Glibc
import LedgerRPC
import Ledgers
import MeshProtocol
import TestSupport
import Testing

@Suite(
    .tags(.io), .enabled(if: RealCluster.isExpected, Comment(rawValue: RealCluster.missing)), .timeLimit(.minutes(5)))
struct `A voter that the others left` {
    private static let others = 1...2

    /// Its epoch it knows all the same.
    @Test func `says that nothing can be published`() async throws {
        let answers = try await RealCluster.run(3) { cluster in
            let client = try cluster.client([0])
            _ = try await MeshLedger.initialise(client, epoch: "epoch")
            let voter = LedgerService.open(MeshLedger(client, epoch: "epoch"))
            var answers = [await voter.answer(.epoch, repo: "h/shop")]
            for other in Self.others { cluster.send(SIGSTOP, to: other) }
            answers += [await voter.answer(.epoch), await voter.answer(.epoch, repo: "h/shop")]
            for other in Self.others { cluster.send(SIGCONT, to: other) }
            try await client.shutdown()
            return answers
        }
        #expect(answers.dropLast() == [.epoch("epoch"), .epoch("epoch")])
        guard case .failed(let failure)? = answers.last else {
            Issue.record("\(answers)")
            return
        }
        #expect(failure.kind == .unavailable)
    }
}
