// `weft docker build`: builds one Dockerfile with the flags and meanings of `docker buildx build`.
import ArgumentParser
import BuildDriver
import CommandSupport
import DockerFlags
import DockerOutputs
import FoundationEssentials
import Sandbox

/// Its arguments come from `DockerArguments`, so a new flag also needs a row in `DockerFlagTable`.
struct DockerBuildCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "build",
        abstract: "Build a Dockerfile, like docker buildx build.",
        discussion: """
            Builds on this host or on the mesh. Without --push, --load or --output the result stays in the build \
            cache. Docker's other flags are refused, or ignored with a warning if the image is the same without them.

            EXAMPLES
              weft docker build -t registry.example.com/shop:1.2 --push .
              weft docker build -t shop --load -f docker/Dockerfile --target app .
              weft docker build --platform linux/amd64,linux/arm64 -o type=oci,dest=a.tar .
              weft docker build --secret id=npmrc,src=.npmrc --ssh default -o out .
              weft docker build -t shop --load https://example.com/shop.git#main:backend
              weft docker build -t shop --load - < context.tar.gz
            """)

    @Argument(
        help: ArgumentHelp(
            "A directory; the URL of a git repository, an archive or a Dockerfile; or - for standard input.",
            valueName: "context"), completion: .directory)
    var context: String

    @OptionGroup(title: "Building") var input: DockerInputFlags
    @OptionGroup(title: "Building") var caches: CacheFlags
    @OptionGroup(title: "Result") var output: DockerResultFlags
    @OptionGroup(title: "Mesh, store and registries") var host: DockerHostFlags
    @OptionGroup(title: "Mesh, store and registries") var credentials: DockerConfigFlags

    var hostOptions: RepoOptions { host.options(dockerConfig: credentials.dockerConfig) }

    @Option(
        help: ArgumentHelp(
            "Log on standard error: auto, tty, plain, quiet or none (default: $BUILDKIT_PROGRESS, or auto).",
            valueName: "mode"), completion: .list(["auto", "tty", "plain", "quiet", "none"]))
    var progress: String?

    @Flag(name: .shortAndLong, help: "Print no log, and the image ID on success.")
    var quiet = false

    func run() async throws {
        let variables = ProcessInfo.processInfo.environment
        let choice = try ProgressChoice(progress: progress, quiet: quiet, environment: variables)
        var request = try input.values(context: context).request(on: Self.caller(variables))
        request.caches = caches.options
        var outputFlags = output.values
        outputFlags.multiPlatform = request.argument("BUILDKIT_MULTI_PLATFORM")
        let outputs = try OutputPlan(outputFlags, platforms: DockerBuild.platforms(of: request))
        for warning in outputs.warnings { Failure.note("Warning: " + warning) }
        let console = try Console(Self.logFlags(choice.style), isResult: false, showsCacheHits: true, unitName: "step")
        // Without a network, BuildEnvironment would take that of WERF_BACKEND_NETWORK.
        let environment = try BuildEnvironment(
            hostOptions, network: request.network ?? BackendNetwork.standard.rawValue
        ) {
            console.show($0)
        }
        let written: WrittenOutputs
        do {
            written = try await DockerBuild.run(request, writing: outputs, in: environment)
        } catch {
            console.end(failure: "\(error)")
            await environment.close()
            throw ExitCode(1)
        }
        console.end()
        await environment.close()
        if choice.style != .silent { for line in written.summary { Failure.note(line) } }
        if choice.printsImageID, !outputs.usesStandardOutput, let id = written.imageID { Output.line(id) }
    }

    static func logFlags(_ style: ProgressChoice.Style) throws -> LogFlags {
        switch style {
        case .automatic: try LogFlags.parse([])
        case .plain: try LogFlags.parse(["--no-log-pretty", "--log-color-mode=off"])
        case .silent: try LogFlags.parse(["--log-quiet"])
        }
    }

    private static func caller(_ environment: [String: String]) -> CallerHost {
        CallerHost(
            environment: environment, workingDirectory: FileManager.default.currentDirectoryPath,
            platform: HostPlatforms.host
        ) {
            // Only a directory, or a link to one, has the entry `.`.
            FileManager.default.fileExists(atPath: $0 + "/.")
        }
    }
}
