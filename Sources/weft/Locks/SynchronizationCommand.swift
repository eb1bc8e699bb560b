// `weft synchronization`: a lock server for werf on one host, with werf's flags (Publishing.md#servers).
import ArgumentParser
import BuildDriver
import CommandSupport
import FoundationEssentials
import LockServer
import Logging
import NodeDaemon
import Settings
import SystemPackage
import Transport
import WerfFlags

struct SynchronizationCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "synchronization",
        abstract: "Run a werf-compatible lock server, to serialize publishing across hosts.",
        discussion: """
            Runs until SIGTERM or Ctrl-C. Locks are stored on disk, so builds keep their locks across a server \
            restart. For locks that survive a host failure, use mesh nodes with `locks` in their configs.

            EXAMPLES
              weft synchronization --host 0.0.0.0
              werf build --repo REPO --synchronization http://HOST:55581
                                        use one address for all builds of REPO
              curl http://HOST:55581/health
            """)

    @Option(help: ArgumentHelp("Address to listen on.", valueName: "address"))
    var host = "localhost"

    @Option(help: ArgumentHelp("Port to listen on.", valueName: "number"))
    var port = 55_581

    @Option(
        help: ArgumentHelp(
            "Directory of lock leases (default: synchronization_server/lock_manager in ~/.werf).", valueName: "path"),
        completion: .directory)
    var localLockManagerBaseDir: String?

    @Option(help: ArgumentHelp("werf home directory (default: ~/.werf); WERF_HOME overrides it.", valueName: "path"))
    var homeDir: String?

    @Flag(help: "Accepted for werf compatibility; no effect. Leases are always stored on this host.")
    var local = false

    @Flag(help: ArgumentHelp("Keep leases in Kubernetes: not supported.", visibility: .hidden))
    var kubernetes = false

    @Option(help: ArgumentHelp("Accepted for werf compatibility; no effect.", visibility: .hidden))
    var ttl: String?

    @Option(help: ArgumentHelp("Accepted for werf compatibility; no effect.", visibility: .hidden))
    var localStagesStorageCacheBaseDir: String?

    @Option(help: ArgumentHelp("Accepted for werf compatibility; no effect.", visibility: .hidden))
    var kubernetesNamespacePrefix: String?

    @OptionGroup var log: LogFlags

    static let environment: [EnvironmentFlag] =
        [
            EnvironmentFlag("--host", .text), EnvironmentFlag("--port", .text), EnvironmentFlag("--local", .isSet),
            EnvironmentFlag("--kubernetes", .isSet), EnvironmentFlag("--ttl", .text),
            EnvironmentFlag("--home-dir", .text, "WERF_HOME"),
            EnvironmentFlag("--local-lock-manager-base-dir", .text),
            EnvironmentFlag("--local-stages-storage-cache-base-dir", .text),
            EnvironmentFlag("--kubernetes-namespace-prefix", .text),
        ] + LogFlags.environment

    /// For answers that are under way when it is asked to end.
    private static let answerTime = Duration.seconds(2)

    func run() async throws {
        // Before there is anything that an end would leave behind.
        let signals = StopSignals()
        let endpoint = try endpoint()
        for flag in idleFlags { Failure.note("Warning: \(flag) has no effect, as in werf") }
        let logger = Logger(label: "weft") { NodeLog(label: $0, LogSettings(level: level, format: .text)) }
        let folder = try folder()
        let leases = try HostLeases(folder: folder, newID: LockListener.newID) { logger.error("\($0)") }
        let listener = try await LockListener.bind(endpoint, leases, logger: logger)
        logger.notice(
            "the lock server is up",
            metadata: ["address": "http://\(endpoint)", "leases": "\(folder)", "known": "\(leases.count)"])
        let (stopped, stop) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        signals.call { stop.finish() }
        for await _ in stopped {}
        await listener.drain(within: Self.answerTime)
        logger.notice("the lock server stopped; builds resume when it is restarted")
    }

    private func endpoint() throws -> Endpoint {
        guard !kubernetes else {
            throw UsageError(
                "--kubernetes is not supported: leases are stored on this host only. For locks that survive a host "
                    + "failure, use mesh nodes with `locks` in their configs")
        }
        let endpoint = Endpoint(host: host, port: port)
        guard Endpoint(endpoint.description) == endpoint else {
            throw UsageError("invalid listen address \(endpoint): use --host=0.0.0.0 --port=55581, for example")
        }
        return endpoint
    }

    private var idleFlags: [String] {
        let flags = [
            ("--ttl", ttl), ("--local-stages-storage-cache-base-dir", localStagesStorageCacheBaseDir),
            ("--kubernetes-namespace-prefix", kubernetesNamespacePrefix),
        ]
        return flags.filter { $0.1 != nil }.map(\.0)
    }

    private var level: LogSettings.Level { log.logDebug || log.logVerbose ? .debug : log.logQuiet ? .error : .info }

    private func folder() throws -> FilePath {
        let home = BuildEnvironment.homeDirectory(homeDir, ProcessInfo.processInfo.environment)
        let path = localLockManagerBaseDir ?? home + "/synchronization_server/lock_manager"
        try FileManager.default.createDirectory(
            atPath: path, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        return FilePath(path)
    }
}
