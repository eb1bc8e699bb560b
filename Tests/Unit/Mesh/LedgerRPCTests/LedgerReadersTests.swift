// Who is told what the ledger has of a repo.
import Digests
import MeshProtocol
import RPC
import TestSupport
import Testing
import Transport

@testable import LedgerRPC

@Suite(.tags(.io)) struct `Records of a repo` {
    /// A voter whose ledger can't be asked: whoever hears of that was let in.
    private let voter = LedgerService(
        LedgerService.World(
            voters: { [] }, ledger: { throw CancellationError() }, initialise: { _ in "" },
            names: { repo in ["h", "h.corp"].map { host in host + repo.drop { $0 != "/" } } },
            mayPublish: { name, repo, _ in name == "ci" && ["h/shop", "h.corp/api"].contains(repo) },
            administration: LedgerService.Administration(
                isNamed: true, isAllowed: { $0.name == "root" }, status: { VoterStatus() },
                admit: { _ in VoterStatus() },
                dismiss: { _ in VoterStatus() }, join: { _ in VoterStatus() }, restore: { _, _ in }, keys: { [] }),
            refusals: Refusals(at: "peers", logger: quiet), proposed: { _ in }, now: { 0 }))

    private func isTold(_ name: String, _ classes: [String], _ query: LedgerQuery) async -> Bool {
        let answer = await voter.answer(query, from: PeerIdentity(name: name, role: .client, classes: classes))
        guard case .failed(let failure) = answer else { return true }
        return failure.kind != .refused
    }

    @Test(arguments: [LedgerQuery.Question.page(nil), .publications(StageDigest(of: ["x"]))])
    func `are for those who may publish there, and for administrators`(question: LedgerQuery.Question) async {
        let (shop, secret) = (LedgerQuery(question, repo: "h/shop"), LedgerQuery(question, repo: "h/secret"))
        #expect(await isTold("ann", ["guest", "ci"], shop))
        #expect(await !isTold("ann", ["guest", "ci"], secret))
        #expect(await !isTold("ben", ["guest"], shop))
        #expect(await !isTold("eve", [], shop))
        #expect(await isTold("root", [], secret))
        // By another name of theirs.
        #expect(await isTold("ann", ["ci"], LedgerQuery(question, repo: "h.corp/shop")))
        #expect(await !isTold("ann", ["ci"], LedgerQuery(question, repo: "h.corp/secret")))
        // The config may give the right under any name.
        #expect(await isTold("ann", ["ci"], LedgerQuery(question, repo: "h/api")))
        #expect(voter.world.refusals.counts[.rights] == 4, "the node counts and logs each refusal")
    }

    @Test(arguments: [LedgerQuery.Question.documents([]), .keepConfigs([])])
    func `guard the documents of its stages, without counting refusals`(question: LedgerQuery.Question) async {
        #expect(await isTold("ann", ["ci"], LedgerQuery(question, repo: "h/shop")))
        #expect(await !isTold("ann", ["ci"], LedgerQuery(question, repo: "h/secret")))
        #expect(await !isTold("ben", ["guest"], LedgerQuery(question, repo: "h/shop")))
        #expect(voter.world.refusals.counts[.rights, default: 0] == 0)
    }

    /// Before it has built anything.
    @Test func `are refused at once to a build that may add none`() async {
        func mayAdd(_ buildClass: String) async -> Bool {
            await isTold("ann", ["guest", "ci"], LedgerQuery(.epoch, repo: "h/shop", buildClass: buildClass))
        }
        #expect(await mayAdd("ci"))
        #expect(await !mayAdd("guest"))
        #expect(await isTold("ben", [], LedgerQuery(.epoch)))
        #expect(voter.world.refusals.counts[.rights] == 1)
    }
}
