// `weft mesh voter`: who keeps the ledger, and how that changes.
import ArgumentParser
import CommandSupport
import LedgerRPC
import MeshAdmin
import MeshProtocol
import Reports
import SystemPackage

struct MeshVoterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "voter", abstract: "List, add, remove and replace ledger voters (etcd members).",
        discussion: """
            Voters are the nodes that store the ledger in etcd. `ledger.voters` in the node configs lists the initial \
            voters. After that, change the membership with these commands; the configs need no update. Publishing \
            continues during a change. An interrupted command is safe to retry.

            EXAMPLES
              weft mesh voter                    list voters and their status
              weft mesh voter add d              add node d as a voter
              weft mesh voter remove a           remove node a from the voters
              weft mesh voter replace a          a lost its disk: resync from the others
              weft mesh voter replace a d        a is permanently down: d replaces it

            A new voter needs a ledger certificate, which the command issues and sends to the node. Run it where you \
            ran `weft ca init`, or pass the CA directory with --dir.
            """,
        subcommands: [
            MeshVoterListCommand.self, MeshVoterAddCommand.self, MeshVoterRemoveCommand.self,
            MeshVoterReplaceCommand.self,
        ], defaultSubcommand: MeshVoterListCommand.self)
}

struct VoterFlags: ParsableArguments {
    @Option(help: "How long to wait for the voters, in seconds.")
    var timeout = 120

    @OptionGroup var flags: MeshFlags

    func validate() throws {
        guard (1...86_400).contains(timeout) else {
            throw ValidationError("--timeout=\(timeout): must be 1 to 86400 seconds.")
        }
    }

    /// Shows the voters as they are afterwards, where a script asks.
    func change(_ done: String, _ body: @escaping @Sendable (VoterChanges) async throws -> Void) async throws {
        let limit = Duration.seconds(timeout)
        let roll = try await flags.ask { client, desk in
            let changes = try await VoterChanges(client, desk, limit: limit)
            try await body(changes)
            return try await changes.roll()
        }
        if flags.json { return try flags.show(roll.rows.map(VoterRow.init)) }
        Output.line("\(done); the ledger's voters: \(roll.names.joined(separator: ", "))")
        if let advice = roll.advice { Failure.note(advice) }
    }
}

struct VoterRow: Encodable {
    let name: String
    /// "silent": its node does not answer.
    let state: String
    /// Where the other voters reach it.
    let address: String
    let databaseBytes: Int64
    let usedBytes: Int64
    let quotaBytes: Int64
    let alarms: [String]

    init(_ row: VoterRoll.Row) {
        name = row.name
        state = row.status.map { $0.word.isEmpty ? "no voter" : $0.word } ?? "silent"
        address = row.member?.url ?? row.status?.url ?? ""
        databaseBytes = row.status?.databaseBytes ?? 0
        usedBytes = row.status?.usedBytes ?? 0
        quotaBytes = row.status?.quotaBytes ?? 0
        alarms = row.status?.alarms ?? []
    }

    static let heads = ["VOTER", "STATE", "DATABASE", "IN USE", "QUOTA", "ALARMS", "ADDRESS"]

    var words: [String] {
        let sizes = [databaseBytes, usedBytes, quotaBytes].map { $0 == 0 ? "-" : ReadableNumber.bytes($0) }
        return [name, state] + sizes + [alarms.isEmpty ? "-" : alarms.joined(separator: ","), address]
    }
}

struct MeshVoterListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(commandName: "list", abstract: "List voters and their status.")

    @OptionGroup var flags: MeshFlags

    func run() async throws {
        let roll = try await flags.ask { client, desk in
            try await VoterChanges(client, desk, limit: .zero).roll()
        }
        let rows = roll.rows.map(VoterRow.init)
        guard !flags.json else { return try flags.show(rows) }
        Output.line(TextTable.lines([VoterRow.heads] + rows.map(\.words)).joined(separator: "\n"))
        if let advice = roll.advice { Failure.note(advice) }
    }
}

/// Where `weft ca init` ran.
struct LedgerAuthorityFlags: ParsableArguments {
    @Option(
        name: .customLong("dir"), help: "CA directory, needed if the node has no ledger certificate.",
        completion: .directory)
    var folder = "mesh"

    var files: AuthorityDirectory { AuthorityDirectory(FilePath(folder)) }
}

struct MeshVoterAddCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "add", abstract: "Add a node as a voter (etcd member).",
        discussion: "The node joins as a learner and is promoted once in sync. It needs etcd (Debian: etcd-server).")

    @Argument(help: "Name of the node.")
    var node: String

    @OptionGroup var authority: LedgerAuthorityFlags
    @OptionGroup var voters: VoterFlags

    func run() async throws {
        let node = node
        let files = authority.files
        try await voters.change("\(node) is now a voter") { try await $0.add(node, files) }
    }
}

struct MeshVoterRemoveCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove", abstract: "Remove a node from the voters.",
        discussion: "Fails if the remaining voters would have no quorum. The node may be down.")

    @Argument(help: "Name of the node.")
    var node: String

    @OptionGroup var voters: VoterFlags

    func run() async throws {
        let node = self.node
        try await voters.change("\(node) is no longer a voter") { try await $0.remove(node) }
    }
}

struct MeshVoterReplaceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "replace", abstract: "Resync a voter that lost its data, or replace it with another node.")

    @Argument(help: "Name of the voter.")
    var node: String

    @Argument(help: ArgumentHelp("Replacement node. (default: the same node)", valueName: "other"))
    var other: String?

    @OptionGroup var authority: LedgerAuthorityFlags
    @OptionGroup var voters: VoterFlags

    func run() async throws {
        let node = node
        let other = other ?? node
        let files = authority.files
        let done = node == other ? "\(node) is a voter again" : "\(other) is a voter in place of \(node)"
        try await voters.change(done) { try await $0.replace(node, by: other, files) }
    }
}
