// `weft mesh ledger`: makes the record of what was published, and shows it.
import ArgumentParser
import Ledgers
import Peering

struct MeshLedgerCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ledger", abstract: "What was published: agreed on by the mesh's voters.",
        discussion: """
            Nodes that `ledger.voters` of their configs names keep one record of all publications, with etcd. A build \
            that publishes to a registry records each stage there first: of two that build the same stage one wins, and \
            the other goes on with the winner's. Without a majority of the voters building goes on and publishing waits.

            EXAMPLES
              weft mesh ledger init                     once, when the voters run
              weft mesh ledger show                     repos that have records
              weft mesh ledger show registry.example.com/shop
              weft mesh ledger show registry.example.com/shop DIGEST
              weft mesh ledger save ledger.copy         a copy, for every night
              weft mesh ledger restore ledger.copy      when all voters lost their data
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
                    "this mesh has no ledger: name one, three or five nodes under `ledger.voters` in all nodes' configs "
                        + "(`weft ca init` does it for meshes of three nodes and more)")
            case .silence(let reasons):
                throw UsageError("no node of the mesh answers:\n  " + reasons.joined(separator: "\n  "))
            }
        }
    }
}

struct MeshLedgerInitCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "init", abstract: "Make the ledger, once for a mesh.",
        discussion: """
            Gives the ledger its epoch, a random word that every voter and every repo remembers. A ledger that is there \
            stays as it is. Waits for the voters to agree. Where their configs name `administrators`, one of those has to \
            ask. After all voters lost their data it is `weft mesh ledger restore` that brings the ledger back.
            """)

    @Option(help: "How long to wait for the voters, in seconds.")
    var timeout = 60

    @OptionGroup var flags: MeshFlags

    func validate() throws {
        guard (0...86_400).contains(timeout) else { throw ValidationError("--timeout=\(timeout): 0 to 86400 seconds.") }
    }

    func run() async throws {
        let proposed = EpochKey.draw()
        let found = try await flags.askVoters(patience: .seconds(timeout)) { try await $0.initialise(proposed) }
        if flags.json { return try flags.show(["epoch": found]) }
        Output.line(
            found == EpochKey.epoch(of: proposed)
                ? "the ledger is made: its epoch is \(found)" : "the ledger was made before: its epoch is \(found)")
    }
}

struct MeshLedgerShowCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show", abstract: "Repos of the ledger, a repo's publications, or all of one stage.")

    @Argument(help: ArgumentHelp("As for `weft build --repo`.", valueName: "repo"))
    var repo: String?

    @Argument(help: ArgumentHelp("Digest of a stage, or its tag.", valueName: "digest"))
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
