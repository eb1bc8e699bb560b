// `weft meta-repo migrate|detach`: starts and ends a repo's use of a meta repo.
import ArgumentParser
import CommandOptions
import CommandSupport
import ImageCommands
import Images
import ProjectLoading
import RegistryCleanup
import WerfFlags

struct MetaRepoCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "meta-repo", abstract: "Move a repo's service tags to a meta repo, or stop requiring one.",
        discussion: """
            EXAMPLES
              weft meta-repo migrate --from r.example.com/shop --to r.example.com/meta
              weft meta-repo detach --repo r.example.com/shop
            """,
        subcommands: [Migrate.self, Detach.self])

    struct Migrate: AsyncParsableCommand, EnvironmentCommand {
        static let configuration = CommandConfiguration(
            commandName: "migrate", abstract: "Move the service tags to a meta repo, and require it from now on.",
            discussion: "If it is interrupted, nothing is lost: run it again.")

        @Option(help: ArgumentHelp("Repo that has the stages and their service tags.", valueName: "repo"))
        var from: String

        @Option(help: ArgumentHelp("Meta repo to move the service tags to.", valueName: "repo"))
        var to: String

        @Flag(inversion: .prefixedNo, help: "Delete each tag from --from once --to has it.")
        var removeSource = true

        @Option(parsing: .unconditional, help: ArgumentHelp("Maximum concurrent requests.", valueName: "number"))
        var parallelTasksLimit = 5

        @Option(help: ArgumentHelp("Stop after this time, such as 30m or 2h; 0 for no limit.", valueName: "time"))
        var timeout = "0"

        @OptionGroup(title: "Registry") var docker: DockerConfigFlags
        @OptionGroup(title: "Registry") var tls: RegistryTLSFlags
        @OptionGroup(title: "Registry APIs") var vendor: SourceVendorFlags
        @OptionGroup(title: "Project") var project: ProjectFlags
        @OptionGroup(title: "Output") var log: LogFlags

        private static let own =
            (["from", "to", "timeout"] + VendorFlags.suffixes.map { "from-" + $0 }).map { name in
                let variable = String(name.uppercased().map { $0 == "-" ? "_" : $0 })
                return EnvironmentFlag("--" + name, .text, "WERF_META_REPO_MIGRATE_" + variable)
            } + [EnvironmentFlag("--remove-source", .isNotCleared), EnvironmentFlag("--parallel-tasks-limit", .text)]
        static let environment = [
            own, DockerConfigFlags.environment, RegistryTLSFlags.environment, ProjectFlags.environment,
            LogFlags.environment,
        ].flatMap(\.self)

        func validate() throws {
            guard parallelTasksLimit > 0 else { throw ValidationError("--parallel-tasks-limit must be 1 or more") }
        }

        func run() async throws {
            var flags = try RepoFlags.parse([]).options
            flags.dockerConfig = docker.dockerConfig
            flags.insecureRegistry = tls.insecureRegistry
            flags.skipTlsVerifyRegistry = tls.skipTlsVerifyRegistry
            let outcome = try await project.withServiceTags(flags, vendor.options) {
                try await $0.migrate(
                    from: from, to: to, removesSource: removeSource, concurrency: parallelTasksLimit, timeout: timeout)
            }
            guard !log.logQuiet else { return }
            Output.line(
                "Service tags: \(outcome.copied) copied, \(outcome.present) already present, "
                    + "\(outcome.deleted) deleted from \(from).")
            Output.line("From now on, pass --meta-repo=\(to) with --repo=\(from).")
        }
    }

    struct Detach: AsyncParsableCommand, EnvironmentCommand {
        static let configuration = CommandConfiguration(
            commandName: "detach", abstract: "Delete the marker that makes --meta-repo required.",
            discussion: "The service tags are not moved back, so a cleanup without --meta-repo does not see them.")
        static let environment = ManagedImagesCommand.Flags.environment

        @OptionGroup var flags: ManagedImagesCommand.Flags

        func run() async throws {
            let marked = try await flags.project.withServiceTags(flags.repo.options, flags.vendors.primary) {
                try await $0.detach()
            }
            guard !flags.log.logQuiet else { return }
            guard let marked else { return Output.line("\(flags.repo.repo) has no meta repo marker for this project.") }
            Output.line("Deleted the meta repo marker of \(flags.repo.repo).")
            Failure.note(
                "Warning: service tags stay in \(marked.isEmpty ? "the meta repo" : PrintableText.escaped(marked)), and a "
                    + "cleanup without --meta-repo may delete the images that they protect")
        }
    }
}

/// How the registry of `--from` deletes.
struct SourceVendorFlags: ParsableArguments {
    @Option(help: ArgumentHelp("Registry implementation of --from (default: by its host).", valueName: "name"))
    var fromContainerRegistry: String?

    @Option(help: ArgumentHelp("Address of the API that deletes in --from (default: the vendor's).", valueName: "url"))
    var fromApiUrl: String?

    @Option(help: ArgumentHelp("Docker Hub user for --from.", valueName: "name"))
    var fromDockerHubUsername: String?

    @Option(help: ArgumentHelp("Docker Hub password or access token for --from.", valueName: "secret"))
    var fromDockerHubPassword: String?

    @Option(help: ArgumentHelp("Docker Hub JWT for --from.", valueName: "token"))
    var fromDockerHubToken: String?

    @Option(help: ArgumentHelp("GitHub token for --from.", valueName: "token"))
    var fromGithubToken: String?

    var options: VendorOptions {
        var options = VendorOptions(flag: "--from")
        options.containerRegistry = fromContainerRegistry
        options.apiURL = fromApiUrl
        options.dockerHubUsername = fromDockerHubUsername
        options.dockerHubPassword = fromDockerHubPassword
        options.dockerHubToken = fromDockerHubToken
        options.githubToken = fromGithubToken
        return options
    }
}

extension ProjectFlags {
    func withServiceTags<Value>(
        _ flags: RepoOptions, _ vendor: VendorOptions, _ body: (ServiceTagRepos) async throws -> Value
    ) async throws -> Value {
        let opening = options
        let opened = try opening.keepingRendered { try OpenedProject.open(opening) }
        defer { opened.recordOutputs() }
        return try await body(ServiceTagRepos(opened, flags, vendor: vendor))
    }
}
