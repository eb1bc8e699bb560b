// `weft mesh join`: this host becomes a node or client of a mesh.
import ArgumentParser
import CommandSupport
import Enrollment
import MeshSetup
import PKI

struct MeshJoinCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "join", abstract: "Join a mesh as a node or client, with a token.",
        discussion: """
            The token decides the role and the class. A node needs root or subordinate IDs, and is started. A \
            client needs no privileges, and its config goes to ~/.weft. \
            The private keys are created on this host and never sent.

            EXAMPLES
              weft mesh join 10.0.0.1:5090 weft-voter-…
              weft mesh join 10.0.0.1:5090 weft-client-… --name ann
              weft mesh join 10.0.0.1:5090 weft-client-… --print-identity
            """)

    @Argument(help: ArgumentHelp("Address of the node on which `weft mesh init` ran.", valueName: "address"))
    var first: String

    @Argument(help: "Join token, or - to read it from standard input.")
    var token: String

    @OptionGroup var node: NodeSetupFlags

    @Flag(help: "For a client: write no files, and print the value for a CI system's secret $WEFT_MESH_IDENTITY.")
    var printIdentity = false

    @Flag(help: "For a client: replace its existing config.")
    var force = false

    func run() async throws {
        let text = token == "-" ? (readLine() ?? "").filter { !$0.isWhitespace } : token
        let join = try MeshJoin(address: first, token: text)
        if let name = node.name { try MeshName.check(name) }
        try requireFlags(of: join.token.role)
        if printIdentity {
            let (peer, identity) = try await join.identity(name: node.name)
            Failure.note("Joined as \(Self.title(peer)). The identity is valid until \(Clock.text(peer.notAfter)).")
            Output.line(identity)
        } else if join.token.role == .client {
            let (peer, config) = try await join.asClient(name: node.name, directory: node.directory, replaces: force)
            Output.line("Joined as \(Self.title(peer)).")
            Output.line(node.directory == nil ? "`weft build` uses \(config)." : "Build with --mesh \(config).")
        } else {
            let (peer, address, service) = try await join.asNode(node.options)
            Output.line(
                "Joined as \(Self.title(peer)), \(service.kind == .manual ? "to run" : "running") at \(address).")
            for line in service.instructions { Output.line("  " + line) }
            guard join.token.role == .voter else { return }
            Output.line(
                "The ledger grows by two voters at a time, up to five: see `weft mesh voter` on the first node.")
        }
    }

    private func requireFlags(of role: JoinRole) throws {
        let ofNodes = [
            ("--address", node.address != nil), ("--port", node.port != nil), ("--store", node.store != nil),
            ("--extra-config", node.extraConfig != nil), ("--service", node.service != nil),
        ]
        let others = role == .client ? ofNodes : [("--print-identity", printIdentity), ("--force", force)]
        guard let flag = others.first(where: \.1)?.0 else { return }
        throw UsageError("\(flag) can't be used with a \(role.rawValue) token")
    }

    private static func title(_ peer: CertifiedPeer) -> String {
        "\(peer.role.rawValue) \(peer.name) of class \(peer.classes.joined(separator: ", "))"
    }
}
