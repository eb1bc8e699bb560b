// `weft ci-env`: logs a CI job in to its registry, and prints the variables that the following commands read.
import ArgumentParser
import CIEnvironment
import CommandSupport
import FoundationEssentials
import Images
import ProjectLoading
import Projects
import Registry
import SystemPackage
import WerfFlags

struct CIEnvCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ci-env", abstract: "Print a script that sets up a GitLab or GitHub job for weft and werf.",
        discussion: """
            Copies the docker config to a private temporary directory, logs in there with the job's token, and sets \
            the repo, the environment, annotations and log options. Variables that are already set are kept, except \
            the docker config and the annotations.

            EXAMPLES
              . "$(weft ci-env gitlab --as-file)"
              eval "$(weft ci-env gitlab)"
              cat "$(weft ci-env github --as-env-file)" >> "$GITHUB_ENV"
            """)

    @Argument(help: "gitlab or github.", completion: .list(CISystem.allCases.map(\.rawValue)))
    var system: String

    @Flag(help: "Write the script to a file, and print its path.")
    var asFile = false

    @Flag(help: "Write NAME=VALUE lines to a file, and print its path. Values are not quoted: do not source it.")
    var asEnvFile = false

    @Option(
        name: [.long, .customShort("o")],
        help: ArgumentHelp("File for --as-file or --as-env-file; its path is not printed.", valueName: "path"),
        completion: .file())
    var outputFilePath: String?

    @Option(
        help: ArgumentHelp("default (any POSIX shell), powershell or cmdexe.", valueName: "name"),
        completion: .list(["default", "powershell", "cmdexe"]))
    var shell = "default"

    @Flag(inversion: .prefixedNo, help: "Log in to the CI system's registry.")
    var loginToRegistry = true

    @Flag(
        inversion: .prefixedNo,
        help: """
            Begin with the config in DOCKER_AUTH_CONFIG instead of a copy of the docker config (the default in a \
            project for werf 3, if the variable is set).
            """)
    var useDockerAuthConfig: Bool?

    @Option(
        help: ArgumentHelp("Parent of the temporary directory (default: $TMPDIR or /tmp).", valueName: "path"),
        completion: .directory)
    var tmpDir = "/tmp"

    @Option(help: ArgumentHelp("Accepted for werf compatibility; no effect.", visibility: .hidden))
    var homeDir: String?

    @Option(help: ArgumentHelp("Accepted for werf compatibility; no effect.", visibility: .hidden))
    var taggingStrategy: String?

    @OptionGroup(title: "Registry") var docker: DockerConfigFlags
    @OptionGroup(title: "Registry") var tls: RegistryTLSFlags
    @OptionGroup(title: "Project") var project: ProjectFlags
    @OptionGroup(title: "Output") var log: LogFlags

    private static let own = [
        EnvironmentFlag("--as-file", .isSet), EnvironmentFlag("--as-env-file", .isSet),
        EnvironmentFlag("--output-file-path", .text), EnvironmentFlag("--shell", .text),
        EnvironmentFlag("--login-to-registry", .isNotCleared), EnvironmentFlag("--use-docker-auth-config", .isEither),
        EnvironmentFlag("--tmp-dir", .text, "WERF_TMP_DIR", "TMPDIR"),
    ]
    static let environment = [
        own, DockerConfigFlags.environment, RegistryTLSFlags.environment, ProjectFlags.environment,
        LogFlags.environment,
    ].flatMap(\.self)

    private var isToFile: Bool { asFile || asEnvFile }

    func run() async throws {
        do { try await setUp() } catch {
            // `eval "$(…)"` loses the exit code, and the job would go on without its repo.
            if !isToFile { Output.line("exit 1") }
            throw error
        }
    }

    private func setUp() async throws {
        guard let known = CISystem(rawValue: system) else {
            throw ValidationError("the CI system \"\(system)\" is not supported: use gitlab or github")
        }
        guard let script = ScriptFormat(shell: shell) else {
            throw ValidationError("--shell=\(shell): must be default, powershell or cmdexe")
        }
        if outputFilePath != nil, !isToFile {
            Failure.note("Warning: --output-file-path has no effect without --as-file or --as-env-file")
        }
        let version = try project.options.statedWerfVersion()
        var job = CIJob(known, environment: ProcessInfo.processInfo.environment)
        job.setsColorMode = version.setsLogColorMode
        let name = try job.needsProjectName ? projectName() : nil
        let login = try loginToRegistry ? job.login() : nil
        try await login?.verify(tls.configuration)
        let directory = try JobDirectory(in: FilePath(tmpDir))
        do {
            try fill(directory, adding: login, version)
            let sections = job.sections(dockerConfig: directory.dockerConfig.path.string, project: name)
            let format = asEnvFile ? .envFile : script
            let text = try format.text(sections)
            if log.logVerbose || log.logDebug { show(sections) }
            guard isToFile else { return Output.print(text) }
            let file = try directory.write(text, format, to: outputFilePath.map { FilePath($0) })
            if outputFilePath == nil { Output.line(file.string) }
        } catch {
            directory.remove()
            throw error
        }
    }

    private func fill(_ directory: JobDirectory, adding login: RegistryLogin?, _ version: WerfVersion) throws {
        if let login { DockerConfigFlags.warnOfOverride(login.server) }
        let name = "DOCKER_AUTH_CONFIG"
        let text = ProcessInfo.processInfo.environment[name] ?? ""
        guard useDockerAuthConfig ?? (version.prefersDockerAuthConfig && !text.isEmpty) else {
            return try directory.copyDockerConfig(docker.directory, adding: login)
        }
        guard !text.isEmpty else {
            throw UsageError("--use-docker-auth-config needs the variable \(name), which is not set")
        }
        try directory.createDockerConfig(from: Array(text.utf8), source: name, adding: login)
    }

    /// Nil without a werf.yaml.
    private func projectName() throws -> String? {
        let options = project.options.writing([isToFile ? outputFilePath : nil])
        do {
            return try options.keepingRendered { try OpenedProject.open(options) }.project.name
        } catch let error as Projects.ConfigError where error.isMissingConfig { return nil }
    }

    private func show(_ sections: [CIJob.Section]) {
        for variable in sections.flatMap(\.variables) where variable.isSet {
            Failure.note(variable.name + "=" + (variable.isSecret ? "***" : PrintableText.escaped(variable.value)))
        }
    }
}
