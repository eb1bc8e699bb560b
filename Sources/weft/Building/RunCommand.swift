// `weft run`: starts a program in an image of the project.
import ArgumentParser
import BlobStore
import BuildDriver
import CommandSupport
import Executor
import Fetching
import FoundationEssentials
import ImageCommands
import Images
import ProjectLoading
import Projects
import Reports
import Sandbox
import Solver
import Stages
import SystemPackage
import WerfFlags

struct RunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Build an image if needed, and run it.",
        discussion: """
            As with docker run, arguments after -- replace the image's CMD and are passed to its ENTRYPOINT, if it \
            has one. Standard input is forwarded to the program; no TTY is allocated. File changes are discarded. \
            weft exits with the program's exit code. Of an image with several platforms, only the host's is built and \
            run, unless --platform names another.

            EXAMPLES
              weft run backend
              weft run backend -- --port 8080
              weft run backend --entrypoint ls -- /app
              weft run backend --shell < look-around.sh
              weft run tools -- psql shop < dump.sql
              weft run --docker-options "-e CI -v $PWD:/src -w /src" -- make test
            """)

    /// werf has no variables for `--shell` and `--bash`: WERF_SHELL belongs to `ci-env`.
    static let ownEnvironment =
        [EnvironmentFlag("--docker-options", .text), EnvironmentFlag("--dry-run", .isSet)] + ReportFlags.environment

    @Argument(
        help: ArgumentHelp("Image to run; optional if the project has only one final image.", valueName: "image"),
        completion: Completions.images)
    var image: String?

    @Argument(
        parsing: .postTerminator,
        help: ArgumentHelp("Arguments after --, which replace the image's CMD.", valueName: "argument"))
    var arguments: [String] = []

    @OptionGroup(title: "Running") var start: StartFlags
    @OptionGroup(title: "Building") var build: BuildFlags
    @OptionGroup(title: "Building") var report: ReportFlags
    @OptionGroup(title: "Building") var network: NetworkFlags
    @OptionGroup(title: "Final images") var finals: FinalRepoFlags
    @OptionGroup(title: "Repo") var repo: RepoFlags
    @OptionGroup(title: "Project") var project: ProjectFlags
    @OptionGroup(title: "Output") var log: LogFlags

    func run() async throws {
        // A dry run prints the options for docker, including those that weft refuses.
        let options = try DockerOptions(start.dryRun ? "" : start.dockerOptions ?? "")
        let program = try start.program(arguments, options)
        let setup = try ContainerSetup(options, environment: ProcessInfo.processInfo.environment)
        for warning in options.warnings { Failure.note("Warning: " + warning) }
        let console = try Console(log, isResult: false)
        let reportPath = try report.path(build)
        let opened = try OpenedProject.open(project.options.writing([reportPath?.path]), store: repo.options)
        let image = try imageName(in: opened.project)
        let platform = try platform(of: image, in: opened.project)
        let reported = try report.entries(at: reportPath, requiring: [image])?.filter { $0.name == image }
        let environment = try BuildEnvironment(
            repo.options, network: network.backendNetwork, allowing: network.allow,
            compression: build.compressionOptions
        ) { console.show($0) }
        let built: BaseImage?
        let records: [ImageRecord]
        var statistics: BuildStatistics?
        do {
            if !start.dryRun { try environment.store.requireHostForSteps() }
            let session = BuildSession(
                opened: opened, environment: environment, flags: try build.options(), only: platform)
            let bring: @Sendable ([ImageRecord], LayerFetcher) async throws -> BaseImage? = { records, fetcher in
                start.dryRun
                    ? nil : try await brought(record(of: image, in: records), platform, by: fetcher, environment.report)
            }
            if let reported {
                (records, built) = try await ReportedBuild(reported).take(in: session) { ($0, try await bring($0, $1)) }
            } else {
                let result = try await session.build([image], copyingTo: finals.finalRepo, then: bring)
                built = try result.value()
                records = result.records
                statistics = build.statistics(of: console, result.outcome)
            }
        } catch {
            await console.end(failure: "\(error)", closing: environment)
            throw ExitCode(1)
        }
        console.end()
        if let reportPath, reported == nil { try ReportFile.write(records, to: reportPath, statistics: statistics) }
        opened.recordOutputs()
        guard let built else {
            await environment.close()
            let name = try record(of: image, in: records).facts.name
            return Output.line(program.dockerCommand(options: start.dockerOptions ?? "", image: name))
        }
        let result: Result<Int32, any Error>
        do {
            let words = try program.words(in: built.config.config, of: image.isEmpty ? "~" : image)
            // A signal ends the container, not weft alone.
            let running = Task { try await start(words, in: built, platform, setup, environment) }
            environment.signals.call { running.cancel() }
            result = .success(try await running.value)
        } catch is CancellationError where environment.signals.isUnread {
            result = .failure(ExitCode(1))
        } catch {
            result = .failure(error is CancellationError ? UsageError("stopped by the user") : error)
        }
        await environment.close()
        throw ExitCode(try result.get())
    }

    private func imageName(in project: Project) throws -> String {
        if let image, !image.isEmpty || project.image(named: image) != nil { return image }
        let finals = project.images.filter(\.final)
        let names = (finals.isEmpty ? project.images : finals).map(\.name)
        guard let name = names.first else { throw UsageError("there is no image to run in \(project.configPath)") }
        guard names.count == 1 else {
            throw UsageError(
                "\(project.configPath) has several images: specify one of \(names.joined(separator: ", "))")
        }
        return name
    }

    /// The platform to run; throws unless the image can be run.
    private func platform(of image: String, in project: Project) throws -> Platform {
        guard let config = project.image(named: image) else {
            throw UsageError("there is no image \"\(image)\" in \(project.configPath)")
        }
        guard config.final || build.finalImagesOnly != true else {
            throw UsageError("the image \"\(image)\" is not final: run it without --final-images-only")
        }
        let platforms = config.platforms
        let host = HostPlatforms.host
        guard let platform = platforms.count == 1 ? platforms.first : platforms.first(where: { $0 == host }) else {
            throw UsageError(
                "the image \"\(image)\" is built for \(platforms.map(\.description).joined(separator: ", ")), and this "
                    + "host is \(host): choose one with --platform")
        }
        if !start.dryRun, let problem = HostPlatforms.problem(running: platform) { throw problem }
        return platform
    }

    private func record(of image: String, in records: [ImageRecord]) throws -> ImageRecord {
        guard let record = records.first(where: { $0.name == image }) else {
            throw UsageError("the image \(image) was not built")
        }
        return record
    }

    /// The image, with its layers on this disk.
    private func brought(
        _ record: ImageRecord, _ platform: Platform, by fetcher: LayerFetcher,
        _ report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> BaseImage {
        // A build has only the platform to run, but a report has those of the build that wrote it.
        let offered = record.platforms.isEmpty ? [record] : record.platforms
        let fitting = try offered.filter { try platform.distance(to: Platform($0.platform)) != nil }
        guard let chosen = fitting.first(where: { $0.platform == platform.description }) ?? fitting.first else {
            throw UsageError(
                "the build report has the image \"\(record.name)\" for \(offered.map(\.platform).joined(separator: ", ")), "
                    + "and not for \(platform): choose one with --platform")
        }
        guard let built = try await fetcher.image(of: StageContent(root: .published(chosen.facts.id)))
        else { throw UsageError("the image \(record.name) was not built") }
        _ = try await fetcher.layers(of: StageContent(root: .base(built)), report: report)
        return built
    }

    private func start(
        _ words: [String], in built: BaseImage, _ platform: Platform, _ setup: ContainerSetup,
        _ environment: BuildEnvironment
    )
        async throws -> Int32
    {
        let config = built.config.config
        let layers = built.config.diffIDs
        var runtime = try environment.host.runtimes.runtime()
        // The console has ended, and the output is the container's. A limit that is not enforced must be reported.
        runtime.warn = { if setup.hasLimits { Failure.note("Warning: " + $0) } }
        let place = try RunPlace(in: environment.store)
        defer { place.remove() }
        let mounted = try MountedLayers(layers, of: environment.store.layers)
        defer { withExtendedLifetime(mounted) {} }
        let overlay = Overlay(
            lower: mounted.paths.map(\.string),
            writable: Overlay.Writable(upper: place.upper.string, work: place.work.string))
        return try await withOverlay(overlay, at: place.merged.string) { [runtime] merged in
            var request = RunRequest(
                rootfs: merged, workDirectory: place.bundle.string, stateRoot: environment.host.stateRoot,
                id: "weft-run-" + UUID().uuidString.lowercased(), arguments: words)
            let sources = try setup.apply(to: &request, image: config)
            defer { withExtendedLifetime(sources) {} }
            request.platform = platform
            let input = try CommandInput()
            defer { try? input?.descriptor.close() }
            request.input = input?.descriptor
            return try await runtime.run(request) { [signals = environment.signals] kind, bytes in
                let file: FileDescriptor = if case .error = kind { .standardError } else { .standardOutput }
                // Without a reader it ends, as it would in a shell.
                do { _ = try file.writeAll(bytes) } catch { signals.stopUnread() }
            }.exitCode
        }
    }
}
