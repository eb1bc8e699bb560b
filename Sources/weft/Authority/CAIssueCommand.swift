// `weft ca issue`: a certificate for one node or client more.
import ArgumentParser
import MeshAdmin
import PKI

struct CAIssueCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "issue", abstract: "Issue a certificate to a node or client.",
        discussion: """
            EXAMPLES
              weft ca issue node d=10.0.0.4,d.example.com   add a node, with its config
              weft ca issue client ann
              weft ca issue client ci=ci,release --days 7
              weft ca issue client ci --force               reissue with the same settings
            """,
        subcommands: [Node.self, Client.self])

    struct Node: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "node", abstract: "Issue a certificate to a node, valid for 30 days.",
            discussion: """
                EXAMPLES
                  weft ca issue node d=10.0.0.4,d.example.com

                In a mesh created by `weft ca init`, this also writes the node's config. Copy the node's directory to \
                its host and start it; the other nodes discover it automatically.
                """)

        @Argument(help: "NAME=ADDRESS,…: the node's name, with its IP addresses and DNS names.")
        var node: String

        @Option(
            name: .customLong("class"),
            help:
                "Class that builds on the node's host may use; may be repeated. (default: same as the other nodes)"
        )
        var classes: [String] = []

        @OptionGroup var usual: NodeClassFlags

        @Flag(help: "Also issue a ledger certificate, which a node needs to be a voter (`ledger.voters`).")
        var voter = false

        @Flag(help: "Replace the existing certificate. Omitted options keep their values.")
        var force = false

        @OptionGroup var lifetime: LifetimeFlags
        @OptionGroup var authority: AuthorityFlags

        func validate() throws {
            guard classes.isEmpty || !usual.onlyClientsBuild else {
                throw ValidationError("--class and --only-clients-build are mutually exclusive.")
            }
        }

        func run() async throws {
            let files = authority.files
            let operand = try PeerOperand(node)
            if force, classes.isEmpty, !usual.onlyClientsBuild { _ = try files.predecessor(.node, operand.name) }
            let old = force ? files.certificate(.node, operand.name) : nil
            let mesh = try MeshPlan(of: files, with: operand)
            let subject = try subject(operand, old?.subject, mesh)
            if voter {
                let mesh = try files.authority().certificate.name.split(separator: " ").last.map(String.init) ?? "mesh"
                _ = try files.issueLedger(to: subject, by: files.makeLedgerAuthority(mesh))
            }
            try CAIssueCommand.issue(subject, authority, seconds: lifetime.seconds ?? old?.lifetime, replaces: force)
            let folder = files.entry(.node, operand.name).folder
            guard let mesh, try mesh.addConfigs(of: operand, to: folder), !authority.json else { return }
            Output.line(
                mesh.isOneHost
                    ? "Start it: weft node --config \(folder)/node.yaml"
                    : "Copy them to /etc/weft on its host, and start it: weft node --config /etc/weft/node.yaml")
        }

        private func subject(
            _ operand: PeerOperand, _ old: CertificateSubject?, _ mesh: MeshPlan?
        ) throws -> CertificateSubject {
            let isSaid = !classes.isEmpty || usual.onlyClientsBuild
            let classes = isSaid ? classes : old?.classes ?? mesh?.nodeClasses ?? usual.classes
            guard let old, operand.details.isEmpty else { return try operand.node(classes: classes) }
            return try CertificateSubject(
                name: operand.name, role: .node, classes: classes, addresses: old.addresses)
        }
    }

    struct Client: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "client", abstract: "Issue a certificate to a client, valid for one day.",
            discussion: """
                EXAMPLES
                  weft ca issue client ci=ci,release --days 7

                This also writes the client's mesh.yaml, unless it has one. Copy the client's directory to ~/.weft on \
                its host.
                """)

        @Argument(help: "NAME=CLASS,…: the client's name and the classes its builds may use (`default` if omitted).")
        var client: String

        @Flag(help: "For `weft docker serve`: it may use the cache of every job and client of its classes.")
        var server = false

        @Flag(help: "Replace the existing certificate. Omitted options keep their values.")
        var force = false

        @OptionGroup var lifetime: LifetimeFlags
        @OptionGroup var authority: AuthorityFlags

        func run() async throws {
            let operand = try PeerOperand(client)
            if force, operand.details.isEmpty { _ = try authority.files.predecessor(.client, operand.name) }
            let old = force ? authority.files.certificate(.client, operand.name) : nil
            var subject = try operand.details.isEmpty ? old?.subject ?? operand.client() : operand.client()
            if server { subject.isServer = true }
            try CAIssueCommand.issue(subject, authority, seconds: lifetime.seconds ?? old?.lifetime, replaces: force)
            let config = try authority.files.addConfig(ofClient: subject)
            guard !authority.json else { return }
            switch config {
            case .written: Output.line("Copy them to ~/.weft on its host, or pass its mesh.yaml with --mesh.")
            case .exists: Output.line("Its mesh.yaml was kept.")
            case .noNodes: Output.line("No mesh.yaml was written: this CA has no node for it to join yet.")
            }
        }
    }

    private static func issue(
        _ subject: CertificateSubject, _ flags: AuthorityFlags, seconds: Int64?, replaces: Bool
    ) throws {
        let row = try flags.files.issue(subject, by: flags.files.authority(), seconds: seconds, replaces: replaces)
        if flags.json { return Output.line(try JSONText.of(row)) }
        for line in IssuedRow.lines([row]) { Output.line(line) }
        Output.line("Its files are in \(flags.files.entry(subject.role, subject.name).folder).")
    }
}
