// `weft node`: runs a node of a mesh until it is asked to end.
import ArgumentParser
import Authority
import Logging
import Settings
import SystemPackage

struct NodeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "node",
        abstract: "Run a node of a mesh: it builds for others and serves what it has.",
        discussion: """
            Runs until SIGTERM or Ctrl-C: then it takes nothing new, lets stages that run come to their end, and leaves \
            the mesh. Certificates and the deny list are read again when their files change, and at once on SIGHUP.

            EXAMPLES
              weft ca init --node a=10.0.0.1 --node b=10.0.0.2 --client ci
                                        certificates, and a config for each node
              weft node --config a.yaml
              weft node --config a.yaml --check   only say what the config means here
            """)

    @Option(help: ArgumentHelp("The node's config.", valueName: "file"), completion: .file())
    var config: String

    @Flag(help: "Read the config and the certificates, try what steps need of the host, and end.")
    var check = false

    func run() async throws {
        let settings = try SettingsFile.node(config)
        let log = settings.log
        let logger = Logger(label: "weft") { NodeLog(label: $0, log) }
        if check {
            try await Self.checkCertificates(settings)
            let own = try NodeUsers.areOwn(settings, tryingIn: NodeUsers.existing(settings.store)) {
                logger.warning("\($0)")
            }
            Output.line(
                "\(config) is good: node \(settings.name), peers \(settings.peers.map { "\($0.listen)" } ?? "none"), "
                    + "\(settings.capacity.slots) slots, store \(settings.store), "
                    + "stages have \(own ? "users of their own" : "the host's users")")
            return
        }
        guard settings.tls != nil || settings.peers != nil else { return try await SoleNode(settings, logger).run() }
        try await NodeProcess(settings, logger).run()
    }

    /// They are this node's, fit each other, and count now.
    private static func checkCertificates(_ settings: NodeSettings) async throws {
        guard let tls = settings.tls else { return }
        let files = MeshFiles(tls)
        let read = try files.read(ofNode: settings.name)
        _ = try files.signer(read)
        let authority = try AuthorityCertificate(file: FilePath(tls.authority))
        if let problem = try await authority.problem(read.leaf, now: Clock.seconds) {
            throw UsageError("\(tls.certificate) is of no use: \(problem)")
        }
    }
}
