// `weft node`: runs a node of a mesh until it is asked to end.
import ArgumentParser
import CommandSupport
import FoundationEssentials
import HostChecks
import Logging
import MeshAccess
import MeshPolicy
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
              WEFT_NODE_JOIN=10.0.0.1:5090 WEFT_NODE_TOKEN=weft-node-… weft node --from-env
            """)

    @Option(help: ArgumentHelp("Node config file.", valueName: "file"), completion: .file())
    var config: String?

    @Flag(help: "In place of --config: set the node up from the variables WEFT_NODE_*, joining its mesh if needed.")
    var fromEnv = false

    @Flag(help: "Validate the config and the certificates, run a trial step, then exit.")
    var check = false

    @Flag(help: "End the steps that a killed node left running, then exit. A running node is not affected.")
    var reap = false

    func validate() throws {
        guard fromEnv || config != nil else {
            throw ValidationError("Missing expected argument '--config <file>', or --from-env.")
        }
        guard !fromEnv || config == nil && !check && !reap else {
            throw ValidationError("--from-env can't be used with --config, --check or --reap.")
        }
    }

    func run() async throws {
        if let config { return try await run(config, nil) }
        let logger = Logger(label: "weft") { NodeLog(label: $0, .usual) }
        let node = try await EnvironmentNode(ProcessInfo.processInfo.environment, logger)
        try await run(node.config, node)
    }

    private func run(_ config: String, _ managed: EnvironmentNode?) async throws {
        let settings = try SettingsFile.node(config)
        try NodeRequirements.checkAccess(settings)
        let log = settings.log
        let logger = Logger(label: "weft") { NodeLog(label: $0, log) }
        if reap { return try NodeReaping.run(settings, logger) }
        for rule in settings.login?.deadRules ?? [] { logger.warning("\(rule)") }
        for rule in settings.login?.unsafeRules ?? [] {
            logger.warning("\(rule) Until then, those jobs count as reviews.")
        }
        if check {
            let moved = AddressChange(settings, config: config)
            if let moved, !moved.preventsStart { throw moved }
            try await NodeCertificates.check(settings)
            try NodeRequirements.check(settings)
            let inForce = try NodePolicy(stored: settings).settings
            let own = try NodeUsers.areOwn(inForce, tryingIn: HostProbes.nearestExisting(settings.store)) {
                logger.warning("\($0)")
            }
            if let moved {
                // Without a store, the config may be checked for another host.
                guard HostProbes.nearestExisting(settings.store) != settings.store else { throw moved }
                Failure.note("Warning: \(moved)")
            }
            try await Doctor(
                store: settings.store, node: inForce, repo: nil, environment: ProcessInfo.processInfo.environment
            ).requireTrialStep()
            Output.line(
                "\(config) is valid: node \(settings.name), peers \(settings.peers.map { "\($0.listen)" } ?? "none"), "
                    + "\(settings.capacity.slots) slots, store \(settings.store), "
                    + "stages run \(own ? "in user namespaces" : "without user namespaces")")
            return
        }
        async let _: Void? = managed?.run(logger)
        try await NodeLifetime(config: config, logger).run(settings)
    }
}
