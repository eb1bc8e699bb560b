// `weft ca init`: one command to a working mesh.
import ArgumentParser
import CommandSupport
import MeshAdmin
import PKI
import SystemPackage

struct CAInitCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "init", abstract: "Set up a mesh: create its CA, certificates and a config file for each node.",
        discussion: """
            EXAMPLES
              weft ca init --node a=10.0.0.1 --node b=10.0.0.2 --node c=10.0.0.3 \\
                  --client me --client ci --renewer a
              weft ca init --dir mesh --name office --node a=10.0.0.1,a.example.com

            Creates a directory for each node and client, ready to be copied to its host. The CA key stays here \
            unless --renewer also copies it to a node. Without --renewer, certificates must be renewed manually with \
            `weft ca renew`.
            """)

    @Option(help: "Name of the mesh.")
    var name = "mesh"

    @Option(
        name: .customLong("node"),
        help: "NAME=ADDRESS,…: a node with its IP addresses and DNS names; may be repeated.")
    var nodes: [String] = []

    @Option(
        name: .customLong("client"),
        help: ArgumentHelp(
            "NAME=CLASS,…: a client and the classes its builds may use; may be repeated. The first client is also an "
                + "administrator of the nodes."))
    var clients: [String] = []

    @Option(
        help: ArgumentHelp(
            "Number of ledger voters, taken from the first nodes: 0, 1, 3, 5 or 7. (default: 3 with three or more "
                + "nodes)",
            valueName: "number"))
    var voters: Int?

    @Option(
        help: ArgumentHelp(
            "Node that automatically renews the certificates of all nodes and of all clients except the first; those "
                + "are then valid for 30 days. This node gets the CA key. If the key is stolen, it can be used to "
                + "issue certificates and undo revocations, and the CA must be replaced.",
            valueName: "node"))
    var renewer: String?

    @OptionGroup var ofNodes: NodeClassFlags

    @Option(help: "Port for node-to-node connections.")
    var port = MeshPorts.peers

    @Flag(help: "Replace an existing CA. All certificates it issued become invalid.")
    var force = false

    @OptionGroup var authority: AuthorityFlags

    func validate() throws {
        guard (1...65_535).contains(port) else { throw ValidationError("--port=\(port): must be between 1 and 65535.") }
    }

    func run() async throws {
        let mesh = try MeshPlan(
            nodes: nodes, clients: clients, port: port, voters: voters, renewer: renewer, nodeClasses: ofNodes.classes)
        let files = authority.files
        try refuseReplacing(mesh, files)
        let signer = try MeshAuthority.create(name: name, now: Clock.seconds)
        try signer.write(to: files.path, replaces: force)
        if force || !CertificateFiles.exists(files.denied) {
            try CertificateFiles.write(DenyList.heading, to: files.denied, isSecret: false, replaces: true)
        }
        try makeLedger(of: mesh, files)
        var rows: [IssuedRow] = []
        for node in mesh.nodes {
            rows.append(
                try files.issue(node.node(classes: mesh.nodeClasses), by: signer, seconds: nil, replaces: force))
            let folder = files.entry(.node, node.name).folder
            if force { MeshPlan.removeConfigs(from: folder) }
            _ = try mesh.addConfigs(of: node, to: folder)
            if node.name == mesh.renewer { try signer.write(to: folder, replaces: true) }
        }
        for client in mesh.clients {
            rows.append(
                try files.issue(client.client(), by: signer, seconds: mesh.lifetime(of: client), replaces: force))
            try CertificateFiles.write(
                try mesh.config(ofClient: client), to: files.entry(.client, client.name).folder.appending("mesh.yaml"),
                isSecret: false, replaces: force)
        }
        if authority.json {
            return Output.line(try JSONText.of(CreatedMesh(authority: AuthorityRow(signer.certificate), issued: rows)))
        }
        Output.print(try MeshAdvice(mesh: mesh, files: files, authority: signer.certificate, rows: rows).text)
    }

    /// Before the nodes' rows are made, which tell of it.
    private func makeLedger(of mesh: MeshPlan, _ files: AuthorityDirectory) throws {
        guard !mesh.voters.isEmpty else { return }
        let authority = try LedgerAuthority.create(name: name, now: Clock.seconds)
        try authority.write(to: files.path, replaces: force)
        for node in mesh.voters { _ = try files.issueLedger(to: node.node(), by: authority) }
    }

    /// Before anything is written.
    private func refuseReplacing(_ mesh: MeshPlan, _ files: AuthorityDirectory) throws {
        guard !force else { return }
        let own = [AuthorityCertificate.fileName, MeshAuthority.keyFileName].map { files.path.appending($0) }
        let entries =
            mesh.nodes.map { files.entry(.node, $0.name) } + mesh.clients.map { files.entry(.client, $0.name) }
        for path in own + entries.map(\.folder) where CertificateFiles.exists(path) {
            throw AuthorityError.exists(path: path.string)
        }
    }

    private struct CreatedMesh: Encodable {
        let authority: AuthorityRow
        let issued: [IssuedRow]
    }
}
