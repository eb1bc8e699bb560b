// What a voter with the CA does in place of an administrator: it opens a new ledger, or adds itself to the existing one.
import Enrollment
import LedgerRPC
import Ledgers
import MeshAccess
import MeshAdmin
import MeshProtocol
import PKI

struct LedgerStartup: Sendable {
    private static let changeTimeout = Duration.seconds(30)

    let node: AuthorityNode

    func initialise() async throws {
        guard node.isLedgerNew else { return }
        try await node.withClient { try await FirstNode.initialiseLedger($0, epoch: EpochKey.draw()) }
        node.noteLedgerInitialised()
    }

    /// Only the other voters' quorum can admit it, so no second ledger can come of this. One that was removed stays out.
    func becomeVoter() async throws {
        let name = node.subject.name
        try await node.withClient { client in
            let changes = try await VoterChanges(client, client.desk(), limit: Self.changeTimeout)
            // In this order: a member that is listed as started, and then has no data, has lost it.
            let roll = try await changes.roll()
            guard let status = try await changes.rows(of: [name]).first?.status else {
                throw TransientError("this node does not respond yet")
            }
            guard status.isCandidate || status.word == "lost" else {
                guard status.agrees || status.word.isEmpty else {
                    throw TransientError("its member is: \(status.word)")
                }
                return
            }
            guard roll.rows.contains(where: { $0.status?.agrees == true }) else {
                throw TransientError(
                    "no voter with quorum is reachable; only if most voters lost their data, run `weft mesh ledger restore`"
                )
            }
            if roll[name]?.member?.isStarted == true {
                try await changes.replace(name, by: name, node.enrollment.files)
            } else {
                try await changes.add(name, node.enrollment.files)
            }
        }
    }
}
