// Who may have a voter make the ledger.
import MeshProtocol
import RPC
import TestSupport
import Testing
import Transport

@testable import LedgerRPC

@Suite(.tags(.io)) struct `A ledger that is not made yet` {
    private static let ann = PeerIdentity(name: "ann", role: .client, classes: ["default"])

    /// One that somebody made while an administrator restores it would end that.
    @Test(arguments: [([], true), (["ann"], true), (["ben"], false)] as [([String], Bool)])
    func `is made by administrators, where there are any`(administrators: [String], isMade: Bool) async {
        let answer = await service(administrators).answer(LedgerQuery(.initialise, epoch: "key"), from: Self.ann)
        guard case .failed(let failure) = answer else {
            #expect(isMade && answer == .epoch("key"))
            return
        }
        #expect(!isMade && failure.kind == .refused)
    }

    private func service(_ administrators: [String]) -> LedgerService {
        LedgerService(
            LedgerService.World(
                voters: { [] }, ledger: { throw CancellationError() }, initialise: { $0.first ?? "" },
                mayPublish: { _, _, _ in false },
                administration: LedgerService.Administration(
                    isNamed: !administrators.isEmpty, isAllowed: { administrators.contains($0.name) },
                    status: { VoterStatus() }, admit: { _ in VoterStatus() }, dismiss: { _ in VoterStatus() },
                    join: { _ in VoterStatus() }, restore: { _, _ in }, keys: { [] }),
                refusals: Refusals(at: "peers", logger: quiet), proposed: { _ in }, now: { 0 }))
    }
}
