// `weft ca`: the mesh's authority, and the certificates of nodes and clients.
import ArgumentParser
import MeshAdmin
import SystemPackage

struct CACommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ca", abstract: "Manage the mesh's CA and certificates.",
        discussion: """
            EXAMPLES
              weft ca init --node a=10.0.0.1 --node b=10.0.0.2 --node c=10.0.0.3 \\
                  --client me --client ci --renewer a
                                              set up a mesh of three nodes
              weft ca issue node d=10.0.0.4   add a node
              weft ca issue client ann        add a client, valid for one day
              weft ca list                    list certificates and their expiry
              weft ca renew --all             renew all node and client certificates
              weft ca show a.pem              show and verify a certificate
              weft ca deny ann --reason left  revoke a client's certificates

            Builds on a node's host authenticate with the node's certificate, which has the class `default` for this \
            purpose. Anyone with a node's key can therefore run builds and publish wherever that class is allowed to. \
            Pass `--only-clients-build` to issue node certificates without a class.
            """,
        subcommands: [
            CAInitCommand.self, CAIssueCommand.self, CARenewCommand.self, CAShowCommand.self, CAListCommand.self,
            CADenyCommand.self, CATokenCommand.self,
        ])
}

struct AuthorityFlags: ParsableArguments {
    @Option(
        name: .customLong("dir"), help: "CA directory: its key and the issued certificates.", completion: .directory)
    var folder = "mesh"

    @Flag(help: "Print JSON.")
    var json = false

    var files: AuthorityDirectory { AuthorityDirectory(FilePath(folder)) }
}

/// What nodes' certificates are good for beside being a node.
struct NodeClassFlags: ParsableArguments {
    @Flag(help: "Give nodes no class: builds on their hosts don't use the mesh, and node keys can't start builds.")
    var onlyClientsBuild = false

    var classes: [String] { onlyClientsBuild ? [] : [PeerOperand.usualClass] }
}

struct LifetimeFlags: ParsableArguments {
    /// A certificate that lasts longer than a year is one that nobody renews.
    static let daysMax = 366

    @Option(help: "Certificate lifetime in days. (default: 30 for nodes, 1 for clients)")
    var days: Int?

    @Option(help: "Certificate lifetime in hours.")
    var hours: Int?

    func validate() throws {
        guard days == nil || hours == nil else { throw ValidationError("--days and --hours are mutually exclusive.") }
        guard let hours = totalHours else { return }
        guard (1...Self.daysMax * 24).contains(hours) else {
            throw ValidationError("The certificate lifetime must be between 1 hour and \(Self.daysMax) days.")
        }
    }

    /// Nil: as long as certificates of the role usually last.
    var seconds: Int64? { totalHours.map { Int64($0) * 3_600 } }

    private var totalHours: Int? {
        if let hours { return hours }
        guard let days else { return nil }
        let (product, overflow) = days.multipliedReportingOverflow(by: 24)
        return overflow ? Int.max : product
    }
}
