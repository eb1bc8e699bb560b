// `weft docker serve`: a builder for unmodified `docker buildx`, bake and Compose.
import ArgumentParser
import BuildDriver
import BuildKitServer
import CommandSupport
import FoundationEssentials
import Logging
import Reports
import Settings

struct DockerServeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "serve",
        abstract: "Be the builder of docker buildx, bake and Compose.",
        discussion: """
            Answers BuildKit's control API, and prints the command that adds it to buildx. Builds on this host, or on \
            the mesh with this host's identity. SIGTERM lets running builds finish; Ctrl-C stops them.

            EXAMPLES
              weft docker serve --listen unix:///run/weft.sock
              weft docker serve --listen tcp://[::]:7411 --tls-cert a.crt --tls-key a.key
            """)

    @Option(
        help: ArgumentHelp(
            "unix://PATH, for this user alone; or tcp://ADDRESS:PORT, for clients of the mesh.", valueName: "address"))
    var listen: String

    @Option(help: ArgumentHelp("The server's certificate, for tcp://.", valueName: "file"), completion: .file())
    var tlsCert: String?

    @Option(help: ArgumentHelp("The server's key, for tcp://.", valueName: "file"), completion: .file())
    var tlsKey: String?

    @Option(
        help: ArgumentHelp(
            "Host from which contexts and sources of ADD are fetched for callers over tcp://, or * for any; may be "
                + "repeated.", valueName: "host[:port]"))
    var allowFetch: [String] = []

    @Option(
        help: ArgumentHelp(
            "Registry that is shown this host's client certificate of certs.d for callers over tcp://; may be repeated.",
            valueName: "host[:port]"))
    var allowClientCertificate: [String] = []

    @Option(
        help: ArgumentHelp("Evict above this store size, such as 20GiB (default: no limit).", valueName: "size"),
        transform: HostSizes.bytes)
    var storeBudget: Int64?

    @Option(
        help: ArgumentHelp("Free space to keep on the store's disk (default: 10%, at most 5GiB).", valueName: "size"),
        transform: HostSizes.bytes)
    var storeReserve: Int64?

    @Flag(help: "No effect: RUN --network=host always needs --allow network.host.")
    var requireEntitlements = false

    @Option(help: ArgumentHelp("Builds and bake targets at once; one caller gets at most half.", valueName: "number"))
    var maxBuilds = ServerSettings().buildsMax

    @Option(
        help: ArgumentHelp("Serve /metrics and /health over plain HTTP.", valueName: "address:port"),
        transform: endpoint)
    var metricsListen: Endpoint?

    @Option(
        help: ArgumentHelp("After SIGTERM, accept connections for so long (default: 0s).", valueName: "duration"),
        transform: duration)
    var drainDelay: Duration?

    @Option(
        help: ArgumentHelp("Then let running builds finish for so long (default: 30m).", valueName: "duration"),
        transform: duration)
    var drainTimeout: Duration?

    @Flag(help: "Write the log as one JSON object a line.")
    var logJson = false

    @OptionGroup(title: "Mesh, store and registries") var host: DockerHostFlags

    /// The flag is declared only so that its refusal can say why.
    @Option(help: .hidden) var dockerConfig: String?

    func validate() throws {
        guard dockerConfig == nil else {
            throw ValidationError("--docker-config has no effect here: registry credentials come from each caller")
        }
        guard (1...1_000_000).contains(maxBuilds) else {
            throw ValidationError("--max-builds=\(maxBuilds): must be from 1 to 1000000")
        }
    }

    private static func endpoint(_ text: String) throws -> Endpoint {
        guard let endpoint = Endpoint(text) else { throw ValidationError("write ADDRESS:PORT, as in 0.0.0.0:7412") }
        return endpoint
    }

    private static func duration(_ text: String) throws -> Duration {
        guard let span = TimeSpan(text) else { throw ValidationError("write a number and a unit, as in 90s or 10m") }
        return span.duration
    }

    private var settings: ServerSettings {
        var settings = ServerSettings()
        settings.storeBudget = storeBudget
        settings.storeReserve = storeReserve
        settings.buildsMax = maxBuilds
        settings.metrics = metricsListen
        settings.certificateHosts = allowClientCertificate
        if let drainDelay { settings.drainDelay = drainDelay }
        if let drainTimeout { settings.drainTimeout = drainTimeout }
        return settings
    }

    func run() async throws {
        let options = try ServerOptions(
            listen: listen, certificate: tlsCert, key: tlsKey, fetchHosts: allowFetch,
            in: FileManager.default.currentDirectoryPath)
        ControlServer.prepareProcess()
        let log = Logger(label: "weft") {
            NodeLog(label: $0, LogSettings(level: .info, format: logJson ? .json : .text))
        }
        let environment = try BuildEnvironment(host.options(dockerConfig: nil)) { event in
            if case .warning(let text) = event { log.warning("\(text)") }
        }
        let server = ControlServer(options, settings, environment: environment, log: log)
        do {
            try await server.run { command in
                if !logJson { Failure.note("Listening. To build here, run:") }
                Output.line(command)
            }
        } catch {
            await environment.close()
            throw error
        }
        await environment.close()
    }
}
