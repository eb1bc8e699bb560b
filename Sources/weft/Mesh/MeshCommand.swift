// `weft mesh`: what a mesh looks like from its nodes.
import ArgumentParser
import CommandSupport
import Digests
import Gossip
import Logging
import MeshAccess
import MeshProtocol
import NodeState
import Reports

struct MeshCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "mesh",
        abstract: "Create, join, inspect and administer a mesh.",
        discussion: """
            The client config is read from --mesh FILE, $WEFT_MESH, $WEFT_MESH_IDENTITY or ~/.weft/mesh.yaml, or on a \
            node's host from \(SettingsFile.clientOfHost).

            EXAMPLES
              weft mesh init               start a mesh on this host
              weft mesh join ADDRESS TOKEN   join it as a node or client
              weft mesh token create client  make another join token
              weft mesh login --buildx     set up buildx in a CI job
              weft mesh policy apply FILE  set classes and logins on all nodes
              weft mesh status             nodes with their state, load and address
              weft mesh dashboard          nodes and builds in a browser
              weft mesh builds             running and past builds
              weft mesh logs BUILD -f      follow the log of one
              weft mesh cancel BUILD       stop it
              weft mesh usage              slot time, hits and bytes by repository
              weft mesh members --json     the gossip membership list, as JSON
              weft mesh availability       number of items each node advertises
              weft mesh availability sha256:5f2…   nodes with this layer or blob
              weft mesh home DIGEST        the node that coordinates a stage
              weft mesh drain b            stop scheduling work on node b
              weft mesh drain b --undo     resume scheduling work on node b
              weft mesh ledger init        run once, after starting the voters
              weft mesh ledger show        published stages and their publishers
              weft mesh voter              list, add, remove or replace voters
            """,
        subcommands: [
            MeshInitCommand.self, MeshJoinCommand.self, MeshLoginCommand.self, MeshTokenCommand.self,
            MeshStatusCommand.self, MeshMembersCommand.self, MeshAvailabilityCommand.self, MeshHomeCommand.self,
            MeshBuildsCommand.self, MeshLogsCommand.self, MeshCancelCommand.self, MeshUsageCommand.self,
            MeshDashboardCommand.self, MeshPolicyCommand.self, MeshDrainCommand.self, MeshLedgerCommand.self,
            MeshVoterCommand.self,
        ], defaultSubcommand: MeshStatusCommand.self)
}

struct MeshFlags: ParsableArguments, MeshOption {
    @Option(help: ArgumentHelp("Mesh client config.", valueName: "file"), completion: .file())
    var mesh: String?

    @Flag(help: "Print JSON.")
    var json = false

    /// Asks the first node that answers.
    func ask<Value: Sendable>(
        _ question: @escaping @Sendable (MeshClient, NodeService) async throws -> Value
    ) async throws -> Value {
        var logger = Logger(label: "mesh")
        logger.logLevel = .error
        guard let client = try MeshClient.open(mesh, logger, warn: { Failure.note("Warning: " + $0) }) else {
            throw UsageError(
                "no mesh is configured: specify the config with --mesh FILE or $WEFT_MESH, or put it at "
                    + "~/.weft/mesh.yaml (`weft mesh join` or `weft ca init` creates one)")
        }
        return try await client.run { try await question(client, try await client.desk()) }
    }

    func show(_ rows: some Encodable) throws { Output.line(try JSONText.of(rows)) }
}

private struct MembershipRow: Encodable {
    let name: String
    let state: String
    let incarnation: UInt64
    let address: String
    let zone: String
    let slots: Int
    let draining: Bool
}

struct MeshMembersCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "members", abstract: "List the mesh members, as seen by the responding node.")

    @OptionGroup var flags: MeshFlags

    func run() async throws {
        let members = try await flags.ask { _, desk in try await desk.members().rows }
        let rows = members.map {
            MembershipRow(
                name: $0.name, state: "\($0.state)", incarnation: $0.incarnation, address: $0.peerAddress,
                zone: $0.zone, slots: $0.slots, draining: $0.isDraining)
        }
        guard !flags.json else { return try flags.show(rows) }
        let table = rows.map { [$0.name, $0.state, "\($0.incarnation)", $0.address, $0.zone, "\($0.slots)"] }
        Output.line(
            TextTable.lines([["NODE", "STATE", "INCARNATION", "PEERS", "ZONE", "SLOTS"]] + table)
                .joined(separator: "\n"))
    }
}

struct MeshHomeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "home", abstract: "Show a stage's home: the node that decides which node builds it.")

    @Argument(help: ArgumentHelp("Stage digest or tag.", valueName: "digest"))
    var digest: String

    @OptionGroup var flags: MeshFlags

    func run() async throws {
        let text = String(digest.prefix { $0 != "-" })
        guard let digest = StageDigest(text) else {
            throw UsageError("\(digest) is not a stage digest: expected 56 hexadecimal digits")
        }
        let rows = try await flags.ask { _, desk in try await desk.members().rows }
        let nodes = rows.filter { [.alive, .suspect].contains($0.state) && !$0.isDraining }.compactMap { row in
            NodeName(row.name).map { (name: $0, weight: row.slots) }
        }
        guard let home = Homes(nodes).home(of: Array(digest.hex.utf8)) else {
            throw UsageError("no node accepts builds")
        }
        if flags.json { return try flags.show(["home": home.text]) }
        Output.line(home.text)
    }
}
