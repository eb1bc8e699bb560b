// `weft mesh drain`: a node takes no more work, or takes it again.
import ArgumentParser
import CommandSupport
import MeshAccess
import MeshProtocol
import NodeState
import PeerConnections

struct MeshDrainCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "drain", abstract: "Stop or resume scheduling work on a node.",
        discussion: """
            Running stages finish. The node stays in the mesh and keeps serving its layers and blobs. \
            `administrators` in its config lists the clients that may drain it.
            """)

    @Argument(help: "Name of the node.")
    var node: String

    @Flag(help: "Resume scheduling work on the node.")
    var undo = false

    @Option(help: "Reason to record in the node's log.")
    var reason = "requested on the command line"

    @OptionGroup var flags: MeshFlags

    private struct Row: Encodable {
        let name: String
        let draining: Bool
    }

    func run() async throws {
        let node = node
        let reason = DrainReason(reason)
        let isUndone = undo
        try await flags.ask { client, desk in
            let rows = try await desk.members().rows
            guard let row = rows.first(where: { $0.name == node }), let address = PeerAddress(row.peerAddress) else {
                throw UsageError(
                    "the mesh has no node \(node); it has " + rows.map(\.name).joined(separator: ", "))
            }
            let other = try await client.links.node(at: address).desk
            try await isUndone ? other.resume(reason) : other.drain(reason)
        }
        if flags.json { return try flags.show(Row(name: node, draining: !undo)) }
        Output.line("\(node) \(undo ? "accepts work again" : "is draining and accepts no new work")")
    }
}
