// `weft node`: runs a node of a mesh until it is asked to end.
import ArgumentParser
import CommandSupport
import FoundationEssentials
import HostChecks
import Logging
import MeshAccess
import MeshSetup
import NodeDaemon
import Sandbox
import Settings

struct NodeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "node",
        abstract: "Run a mesh node, which builds stages and serves layers and images.",
        discussion: """
            Runs until SIGTERM or Ctrl-C, then stops accepting work, waits for running stages and leaves the mesh. \
            Certificates and the revocation list are reloaded when their files change, and immediately on SIGHUP.

            EXAMPLES
              weft ca init --node a=10.0.0.1 --node b=10.0.0.2 --client ci
                                        create certificates and node configs
              weft node --config a.yaml
              weft node --config a.yaml --check   validate the config on this host
            """)

    @Option(help: ArgumentHelp("Node config file.", valueName: "file"), completion: .file())
    var config: String

    @Flag(help: "Validate the config and the certificates, run a trial step, then exit.")
    var check = false

    @Flag(help: "End the steps that a killed node left running, then exit. A running node is not affected.")
    var reap = false

    func run() async throws {
        let settings = try SettingsFile.node(config)
        let log = settings.log
        let logger = Logger(label: "weft") { NodeLog(label: $0, log) }
        if reap { return try NodeReaping.run(settings, logger) }
        let moved = AddressChange(settings, config: config)
        if check {
            if let moved, !moved.preventsStart { throw moved }
            try await NodeCertificates.check(settings)
            try NodeRequirements.check(settings)
            let own = try NodeUsers.areOwn(settings, tryingIn: HostProbes.nearestExisting(settings.store)) {
                logger.warning("\($0)")
            }
            if let moved {
                // Without a store, the config may be checked for another host.
                guard HostProbes.nearestExisting(settings.store) != settings.store else { throw moved }
                Failure.note("Warning: \(moved)")
            }
            try await Doctor(
                store: settings.store, node: settings, repo: nil, environment: ProcessInfo.processInfo.environment
            ).requireTrialStep()
            Output.line(
                "\(config) is valid: node \(settings.name), peers \(settings.peers.map { "\($0.listen)" } ?? "none"), "
                    + "\(settings.capacity.slots) slots, store \(settings.store), "
                    + "stages run \(own ? "in user namespaces" : "without user namespaces")")
            return
        }
        if let moved {
            guard !moved.preventsStart else { throw moved }
            logger.error("\(moved)")
        }
        try await NodeMain.run(settings, logger)
    }
}
