// `weft docker serve`: a builder for unmodified `docker buildx`, bake and Compose.
import ArgumentParser
import BuildDriver
import BuildKitServer
import CommandSupport
import FoundationEssentials
import Reports

struct DockerServeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "serve",
        abstract: "Be the builder of docker buildx, bake and Compose.",
        discussion: """
            Answers BuildKit's control API, and prints the command that adds it to buildx. Builds on this host, or on \
            the mesh with this host's identity, until Ctrl-C or SIGTERM.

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
        help: ArgumentHelp("Evict above this store size, such as 20GiB (default: no limit).", valueName: "size"),
        transform: HostSizes.bytes)
    var storeBudget: Int64?

    @Option(
        help: ArgumentHelp("Free space to keep on the store's disk (default: 10%, at most 5GiB).", valueName: "size"),
        transform: HostSizes.bytes)
    var storeReserve: Int64?

    @Flag(help: "Refuse RUN --network=host without --allow network.host, instead of warning.")
    var requireEntitlements = false

    @OptionGroup(title: "Mesh, store and registries") var host: DockerHostFlags

    /// The flag is declared only so that its refusal can say why.
    @Option(help: .hidden) var dockerConfig: String?

    func validate() throws {
        guard dockerConfig == nil else {
            throw ValidationError("--docker-config has no effect here: registry credentials come from each caller")
        }
    }

    func run() async throws {
        let options = try ServerOptions(
            listen: listen, certificate: tlsCert, key: tlsKey, fetchHosts: allowFetch,
            in: FileManager.default.currentDirectoryPath)
        let environment = try BuildEnvironment(host.options(dockerConfig: nil)) { event in
            if case .warning(let text) = event { Failure.note("Warning: " + text) }
        }
        var server = ControlServer(options, budget: storeBudget, reserve: storeReserve, environment: environment)
        server.requiresEntitlements = requireEntitlements
        do {
            try await server.run { command in
                Failure.note("Listening. To build here, run:")
                Output.line(command)
            }
        } catch {
            await environment.close()
            throw error
        }
        await environment.close()
    }
}
