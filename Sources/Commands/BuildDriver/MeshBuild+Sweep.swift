// Once an hour a build tells the ledger what was cleaned away from its repo (Publishing.md).
import CommandOptions
import CommandSupport
import Images
import LedgerRPC
import Ledgers
import MeshAccess
import Publishing
import Reports
import Settings

extension MeshBuild {
    /// A build is right without it: what goes wrong is said in the log, and tried again an hour later.
    func sweep(_ repo: any RejectingRepo) async {
        do {
            let name = try environment.repos.repository().description
            let times = SweepTimes(ledger: ledgerFolder)
            guard !environment.signals.isStopped, try times.isDue(RepoID(name: name)) else { return }
            let sweeping = Task { try await sweep(repo, named: name, times) }
            environment.signals.call { sweeping.cancel() }
            try await sweeping.value
        } catch {
            environment.report(
                .detail("cannot record all stages deleted from \(environment.flags.repo) in the ledger: \(error)"))
        }
    }

    private func sweep(_ repo: any RejectingRepo, named name: String, _ times: SweepTimes) async throws {
        try await times.look(at: RepoID(name: name)) { [client] in
            let voters = LedgerVoters(client.links, join: client.join)
            guard try await voters.find() == .voters else { return nil }
            let records = LinkLedger(voters, repo: name, buildClass: client.settings.buildClass)
            return { last in try await repo.sweep(records, after: last) }
        }
    }
}
