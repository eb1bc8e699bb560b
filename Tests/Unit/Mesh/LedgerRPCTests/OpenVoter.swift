// A voter of a real ledger that lets everybody publish.
import LedgerRPC
import Ledgers
import MeshProtocol
import RPC
import Transport

extension LedgerService {
    /// - Parameter now: Unix milliseconds.
    static func open(_ ledger: MeshLedger, now: Int64 = 0, configs: ConfigCache? = nil) -> LedgerService {
        LedgerService(
            LedgerService.World(
                voters: { [] }, ledger: { ledger }, initialise: { _ in "" }, mayPublish: { _, _, _ in true },
                administration: LedgerService.Administration(
                    isNamed: true, isAllowed: { _ in false }, status: { VoterStatus() }, admit: { _ in VoterStatus() },
                    dismiss: { _ in VoterStatus() }, join: { _ in VoterStatus() }, restore: { _, _ in }, keys: { [] }),
                refusals: Refusals(at: "peers", logger: quiet), proposed: { _ in }, now: { now }, configs: configs))
    }

    /// To a client of a class.
    func answer(_ question: LedgerQuery.Question, repo: String = "") async -> LedgerAnswer {
        await answer(
            LedgerQuery(question, repo: repo, buildClass: "ci"),
            from: PeerIdentity(name: "ann", role: .client, classes: ["ci"]))
    }
}
