// `weft mesh init`: a running first node, and the commands with which other hosts join it.
import ArgumentParser
import CommandSupport
import Enrollment
import MeshAdmin
import MeshSetup
import Settings
import SystemPackage

extension InstalledService.Kind: ExpressibleByArgument {}

/// Of the node that `weft mesh init` or `weft mesh join` sets up.
struct NodeSetupFlags: ParsableArguments {
    @Option(help: "Name of this node or client. (default: HOST for a node, USER-HOST for a client)")
    var name: String?

    @Option(help: "IP address or DNS name at which other hosts reach this node. (default: detected)")
    var address: String?

    @Option(help: "Port for connections from nodes and clients. (default: \(MeshPorts.peers))")
    var port: Int?

    @Option(
        name: .customLong("dir"),
        help: "Directory for config and keys. (default: /etc/weft for root's node, else ~/.weft)",
        completion: .directory)
    var directory: String?

    @Option(help: "The node's store. (default: /var/lib/weft, or ~/.local/share/weft-node)", completion: .directory)
    var store: String?

    @Option(
        help: ArgumentHelp("Top-level keys to add to node.yaml, such as `capacity` or `classes`.", valueName: "file"),
        completion: .file())
    var extraConfig: String?

    @Option(help: "How the node runs. (default: systemd if it runs and --dir is the default, else process)")
    var service: InstalledService.Kind?

    func validate() throws {
        if let port, !(1...65_535).contains(port) {
            throw ValidationError("--port=\(port): must be between 1 and 65535.")
        }
    }

    var options: NodeOptions {
        var options = NodeOptions()
        options.name = name
        options.address = address
        options.port = port
        options.directory = directory
        options.store = store
        options.extraConfig = extraConfig
        options.service = service
        return options
    }
}

struct MeshInitCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "init", abstract: "Start a new mesh with this host as its first node.",
        discussion: """
            Creates the mesh's CA and ledger, starts a node, and prints the commands with which two more voters and \
            a client join. Needs etcd (Debian: etcd-server), and root or subordinate IDs. \
            The CA key stays on this host.

            EXAMPLES
              weft mesh init
              weft mesh init --name a --address a.example.com
            """)

    @OptionGroup var node: NodeSetupFlags

    @Option(help: "Name of the mesh, in its CA certificate.")
    var meshName = "mesh"

    @Option(name: .customLong("class"), help: "Build class of this node's host, and of the printed tokens.")
    var buildClass = PeerOperand.usualClass

    @Flag(help: "Print JSON.")
    var json = false

    private struct Row: Encodable {
        let name: String
        let address: String
        let service: String
        let voterToken: String
        let clientToken: String
        let expires: String
    }

    func validate() throws {
        guard node.service != .manual else {
            throw ValidationError("--service=manual: the first node has to run for the ledger to be created.")
        }
    }

    func run() async throws {
        let (first, service) = try await FirstNode.create(node.options, meshName: meshName, buildClass: buildClass)
        let lifetime = MeshTokenCommand.Create.usualLifetime.duration
        let voter = try first.createToken(JoinGrant(role: .voter, buildClass: buildClass), uses: 2, lifetime: lifetime)
        let client = try first.createToken(
            JoinGrant(role: .client, buildClass: buildClass), uses: 1, lifetime: lifetime)
        let row = Row(
            name: first.name, address: first.address, service: service.kind.rawValue, voterToken: voter.token.text,
            clientToken: client.token.text, expires: Clock.text(voter.record.expires))
        guard !json else { return Output.line(try JSONText.of(row)) }
        Output.line(
            """
            Node \(row.name) is running at \(row.address).
            \(service.instructions.map { "  " + $0 }.joined(separator: "\n"))

            On two more permanent hosts, as root, add the nodes that become voters:
              weft mesh join \(row.address) \(row.voterToken)

            On one host, as any user, add a client:
              weft mesh join \(row.address) \(row.clientToken)

            The tokens expire at \(row.expires). For more, run here: weft mesh token create voter|node|client
            Back up \(first.enrollment.files.path.removingLastComponent()): it has the CA key, and this node's config and keys.
            """)
    }
}
