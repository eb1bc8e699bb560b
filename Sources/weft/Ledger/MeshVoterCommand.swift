// `weft mesh voter`: who keeps the ledger, and how that changes.
import ArgumentParser
import Mesh
import Peering
import Reports
import SystemPackage

struct MeshVoterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "voter", abstract: "Who keeps the ledger; add, remove and replace voters.",
        discussion: """
            Voters are nodes that keep the record of what was published, with etcd. `ledger.voters` of the nodes' configs \
            names those that begin it; from then on these commands say who they are, and configs need no change. Others go \
            on publishing meanwhile. Any of the commands may be repeated when it was cut short.

            EXAMPLES
              weft mesh voter                    voters, and how they are
              weft mesh voter add d              node d keeps the ledger, too
              weft mesh voter remove a           node a keeps it no more
              weft mesh voter replace a          a lost its disk: it gets the others' data
              weft mesh voter replace a d        a is gone for good: d takes its place

            A node that never was a voter needs a certificate of the ledger: run the command where `weft ca init` ran, or \
            name that folder with --dir. It issues one and sends it to the node.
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
        guard (1...86_400).contains(timeout) else { throw ValidationError("--timeout=\(timeout): 1 to 86400 seconds.") }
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
    static let configuration = CommandConfiguration(commandName: "list", abstract: "Voters, and how they are.")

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
        name: .customLong("dir"), help: "Folder of the authority, for a node without a certificate of the ledger.",
        completion: .directory)
    var folder = "mesh"

    var files: AuthorityFolder { AuthorityFolder(FilePath(folder)) }
}

struct MeshVoterAddCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "add", abstract: "A node keeps the ledger, too.",
        discussion: "It gets the data first, and then a vote. etcd has to be installed there (Debian: etcd-server).")

    @Argument(help: "Name of the node.")
    var node: String

    @OptionGroup var authority: LedgerAuthorityFlags
    @OptionGroup var voters: VoterFlags

    func run() async throws {
        let (node, files) = (node, authority.files)
        try await voters.change("\(node) is a voter now") { try await $0.add(node, files) }
    }
}

struct MeshVoterRemoveCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove", abstract: "A node keeps the ledger no more.",
        discussion: "Refused when the others would have no majority. The node may be down.")

    @Argument(help: "Name of the node.")
    var node: String

    @OptionGroup var voters: VoterFlags

    func run() async throws {
        let node = self.node
        try await voters.change("\(node) is no voter any more") { try await $0.remove(node) }
    }
}

struct MeshVoterReplaceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "replace", abstract: "A voter whose data is gone begins anew, or another node takes its place.")

    @Argument(help: "Name of the voter.")
    var node: String

    @Argument(help: ArgumentHelp("The node that takes its place. (default: the same one)", valueName: "other"))
    var other: String?

    @OptionGroup var authority: LedgerAuthorityFlags
    @OptionGroup var voters: VoterFlags

    func run() async throws {
        let (node, other, files) = (node, other ?? node, authority.files)
        let done = node == other ? "\(node) is a voter again" : "\(other) is a voter in place of \(node)"
        try await voters.change(done) { try await $0.replace(node, by: other, files) }
    }
}
