// `weft mesh ledger`: makes the record of what was published, and shows it.
import ArgumentParser
import CommandSupport
import LedgerRPC
import Ledgers
import MeshAccess
import MeshAdmin

struct MeshLedgerCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ledger", abstract: "Manage the ledger, the replicated record of published stages.",
        discussion: """
            The nodes listed in `ledger.voters` store a record of all published stages in etcd. A build that \
            publishes to a registry records each stage in the ledger first. If two builds produce the same stage, one \
            wins and the other continues with the winner's result. Without a quorum, builds keep running but \
            publishing waits.

            EXAMPLES
              weft mesh ledger init                     run once, after starting the voters
              weft mesh ledger show                     list repos that have records
              weft mesh ledger show registry.example.com/shop
              weft mesh ledger show registry.example.com/shop DIGEST
              weft mesh ledger save ledger.copy         back up the ledger, e.g. nightly
              weft mesh ledger restore ledger.copy      if all voters lost their data
            """,
        subcommands: [
            MeshLedgerInitCommand.self, MeshLedgerShowCommand.self, MeshLedgerSaveCommand.self,
            MeshLedgerRestoreCommand.self,
        ],
        defaultSubcommand: MeshLedgerShowCommand.self)
}

extension MeshFlags {
    private static let votersPause = Duration.milliseconds(500)

    /// Asks the voters of the mesh; again for `patience` while they can't say, as in an election or just after their start.
    func askVoters<Value: Sendable>(
        patience: Duration = .seconds(5), _ question: @escaping @Sendable (LedgerVoters) async throws -> Value
    ) async throws -> Value {
        try await ask { client, _ in
            let voters = LedgerVoters(client.links, join: client.join)
            switch try await voters.find() {
            case .voters: return try await voters.patiently(until: .now + patience, pause: Self.votersPause, question)
            case .none:
                throw UsageError(
                    "this mesh has no ledger: list one, three or five nodes under `ledger.voters` in every node's "
                        + "config (`weft ca init` does this for meshes of three or more nodes)")
            case .silence(let reasons):
                throw UsageError("no mesh node is reachable:\n  " + reasons.joined(separator: "\n  "))
            }
        }
    }
}

struct MeshLedgerInitCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "init", abstract: "Initialize the ledger, once per mesh.",
        discussion: """
            Waits for a quorum and assigns the ledger its epoch, a random ID that every voter and repo stores. An \
            existing ledger is left unchanged. If the voters' configs list `administrators`, only those may run this \
            command. If all voters lost their data, use `weft mesh ledger restore` instead.
            """)

    @Option(help: "How long to wait for the voters, in seconds.")
    var timeout = 60

    @OptionGroup var flags: MeshFlags

    func validate() throws {
        guard (0...86_400).contains(timeout) else {
            throw ValidationError("--timeout=\(timeout): must be 0 to 86400 seconds.")
        }
    }

    func run() async throws {
        let proposed = EpochKey.draw()
        let found = try await flags.askVoters(patience: .seconds(timeout)) { try await $0.initialise(proposed) }
        if flags.json { return try flags.show(["epoch": found]) }
        Output.line(
            found == EpochKey.epoch(of: proposed)
                ? "ledger initialized: its epoch is \(found)" : "ledger already initialized: its epoch is \(found)")
    }
}

struct MeshLedgerShowCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show", abstract: "List the ledger's repos, a repo's publications, or the records of one stage.")

    @Argument(help: ArgumentHelp("Repo, as for `weft build --repo`.", valueName: "repo"))
    var repo: String?

    @Argument(help: ArgumentHelp("Stage digest or tag.", valueName: "digest"))
    var digest: String?

    @OptionGroup var flags: MeshFlags

    func run() async throws {
        guard let repo else {
            let repos = try await flags.askVoters { try await $0.repos() }
            guard !flags.json else { return try flags.show(repos) }
            return Output.line(repos.isEmpty ? "nothing was published yet" : repos.joined(separator: "\n"))
        }
        let name = try LedgerRows.canonical(repo)
        guard let digest else {
            let rows = try await flags.askVoters { try await LedgerRows.all(LinkLedger($0, repo: name)) }
            guard !flags.json else { return try flags.show(rows) }
            return Output.line(LedgerRows.table(rows))
        }
        let stage = try LedgerRows.stage(digest)
        let rows = try await flags.askVoters { voters in
            try await LinkLedger(voters, repo: name).publications(of: stage).publications.map(LedgerRow.init)
        }
        guard !flags.json else { return try flags.show(rows) }
        Output.line(rows.isEmpty ? "nothing was published under \(stage)" : rows.map(\.text).joined(separator: "\n\n"))
    }
}
