// Flags that several commands share; names, defaults and environment forms are werf's.
import ArgumentParser
import BuildDriver
import Projects
import Reports

struct ProjectFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp("Project directory (default: the current one).", valueName: "path"), completion: .directory)
    var dir: String?

    @Option(
        help: ArgumentHelp("Git work tree of the project (default: search upwards).", valueName: "path"),
        completion: .directory)
    var gitWorkTree: String?

    @Option(
        help: ArgumentHelp("Configuration file (default: the project's werf.yaml).", valueName: "path"),
        completion: .file())
    var config: String?

    @Option(
        help: ArgumentHelp("Directory of template files (default: the project's .werf).", valueName: "path"),
        completion: .directory)
    var configTemplatesDir: String?

    @Option(help: ArgumentHelp("File to save the rendered config to.", valueName: "path"), completion: .file())
    var configRenderPath: String?

    @Option(
        help: ArgumentHelp(
            "Multiply the limits on the size of the configuration and the work of its templates (default: 1).",
            valueName: "number"),
        transform: { (text: String) throws -> ConfigLimits in
            guard let limits = Int(text).flatMap(ConfigLimits.init(factor:)) else {
                throw ValidationError("expected an integer from 1 to \(ConfigLimits.factors.upperBound)")
            }
            return limits
        })
    var configLimitFactor: ConfigLimits?

    @Option(
        help: ArgumentHelp("Giterminism configuration, relative to the project.", valueName: "path"),
        completion: .file())
    var giterminismConfig = "werf-giterminism.yaml"

    @Flag(help: "Read the configuration and Dockerfiles from disk, and disable giterminism restrictions.")
    var looseGiterminism = false

    @Flag(help: "Use the latest commits of includes instead of those in werf-includes.lock.")
    var allowIncludesUpdate = false

    @Flag(help: "Development mode: include uncommitted changes.")
    var dev = false

    @Option(help: ArgumentHelp("Branch for the commits that --dev creates.", valueName: "name"))
    var devBranch = "_werf-dev"

    @Option(help: ArgumentHelp("Pattern of files that --dev ignores; may be repeated.", valueName: "pattern"))
    var devIgnore: [String] = []

    @Flag(help: "HEAD is a merge commit that CI made for this build; reuse git stages by the merged branch.")
    var virtualMerge = false

    @Option(help: ArgumentHelp("Name of the environment, `.Env` in templates.", valueName: "name"))
    var env = ""

    @Flag(help: "Show the output of printf_debug and the other template debug functions.")
    var debugTemplates = false

    @Option(
        help: ArgumentHelp(
            "Platforms to build for, instead of those in werf.yaml (default: the host's).", valueName: "os/arch"))
    var platform: [String] = []

    @Flag(help: "Ignore `imageSpec`: images end with the stage below it.")
    var skipImageSpecStage = false

    @Option(
        help: ArgumentHelp(
            "Private SSH key for git and for steps, instead of SSH_AUTH_SOCK: PATH or file://PASSPHRASE@PATH; may be "
                + "repeated.", valueName: "key"), completion: .file())
    var sshKey: [String] = []

    /// As in werf, not in the help.
    @Option(
        name: [.long, .customShort("N")],
        help: ArgumentHelp("Override the project name in the configuration.", visibility: .hidden))
    var projectName: String?

    static let environment: [EnvironmentFlag] = [
        EnvironmentFlag("--dir", .text), EnvironmentFlag("--git-work-tree", .text), EnvironmentFlag("--config", .text),
        EnvironmentFlag("--config-templates-dir", .text), EnvironmentFlag("--config-render-path", .text),
        EnvironmentFlag("--giterminism-config", .text), EnvironmentFlag("--loose-giterminism", .isSet),
        EnvironmentFlag("--dev", .isSet), EnvironmentFlag("--dev-branch", .text),
        EnvironmentFlag("--dev-ignore", .list), EnvironmentFlag("--env", .text),
        EnvironmentFlag("--debug-templates", .isSet), EnvironmentFlag("--project-name", .text),
        EnvironmentFlag("--platform", .text, "WERF_PLATFORM", "DOCKER_DEFAULT_PLATFORM"),
        EnvironmentFlag("--skip-image-spec-stage", .isSet), EnvironmentFlag("--config-limit-factor", .text),
        EnvironmentFlag("--allow-includes-update", .isSet),
        EnvironmentFlag("--ssh-key", .list), EnvironmentFlag("--virtual-merge", .isSet),
    ]
}

struct RepoFlags: ParsableArguments {
    @Option(help: ArgumentHelp("Repo to publish stages to: a registry repository, or :local.", valueName: "repo"))
    var repo = ":local"

    @Option(
        help: ArgumentHelp(
            "Repo for the service tags that cleanup reads (default: --repo).", valueName: "repo"))
    var metaRepo: String?

    @Option(
        help: ArgumentHelp(
            "Read-only repo whose stages are reused and copied into --repo; may be repeated.", valueName: "repo"))
    var secondaryRepo: [String] = []

    @Option(
        help: ArgumentHelp(
            "Nearby repo used as a cache: layers are pulled from it first, and copied to it; may be repeated.",
            valueName: "repo"))
    var cacheRepo: [String] = []

    @Flag(help: "Use plain HTTP for the registry.")
    var insecureRegistry = false

    @Flag(help: "Skip verification of the registry's TLS certificate.")
    var skipTlsVerifyRegistry = false

    @Option(help: ArgumentHelp("Mirror of docker.io (https only); may be repeated.", valueName: "address"))
    var containerRegistryMirror: [String] = []

    @Option(
        help: ArgumentHelp("Directory of the docker config with credentials.", valueName: "path"),
        completion: .directory)
    var dockerConfig: String?

    @Option(
        help: ArgumentHelp(
            "Directory of locks shared with werf (default: ~/.werf); WERF_HOME overrides it.", valueName: "path"),
        completion: .directory)
    var homeDir: String?

    @Option(help: ArgumentHelp("Directory of layers, blobs and caches.", valueName: "path"), completion: .directory)
    var backendStoragePath = DefaultStore.path

    @Option(
        name: [.customLong("synchronization"), .customShort("S")],
        help: ArgumentHelp(
            "Lock server shared by all builds that publish to --repo, as in werf: :local, http[s]://HOST:PORT or "
                + "kubernetes://NAMESPACE[:CONTEXT][@CONFIG]; or mesh, to use the mesh's voters."))
    var synchronization: String?

    @Option(
        help: ArgumentHelp(
            "Kubeconfig (default: ~/.kube/config). If repeated, cleanup scans all and locks use the last.",
            valueName: "path"),
        completion: .file())
    var kubeConfig: [String] = []

    @Option(help: ArgumentHelp("Kubeconfig contents, base64-encoded.", valueName: "text"))
    var kubeConfigBase64: [String] = []

    @Option(help: ArgumentHelp("Kubeconfig context (default: the current context).", valueName: "name"))
    var kubeContext: [String] = []

    @Option(
        help: ArgumentHelp(
            "Client config of the mesh to build on (default: $WEFT_MESH, ~/.weft/mesh.yaml, or /etc/weft/mesh.yaml on "
                + "a node's host); `none` builds locally.",
            valueName: "file"), completion: .file())
    var mesh: String?

    @Flag(help: "Fail if the mesh can't be used, instead of building locally.")
    var requireMesh = false

    static let environment: [EnvironmentFlag] = [
        EnvironmentFlag("--repo", .text), EnvironmentFlag("--meta-repo", .text),
        EnvironmentFlag("--secondary-repo", .list),
        EnvironmentFlag("--cache-repo", .list), EnvironmentFlag("--insecure-registry", .isSet),
        EnvironmentFlag("--skip-tls-verify-registry", .isSet), EnvironmentFlag("--container-registry-mirror", .list),
        EnvironmentFlag("--docker-config", .text, "WERF_DOCKER_CONFIG", "DOCKER_CONFIG"),
        EnvironmentFlag("--home-dir", .text, "WERF_HOME"), EnvironmentFlag("--backend-storage-path", .text),
        EnvironmentFlag("--synchronization", .text),
        EnvironmentFlag("--kube-config", .text, "WERF_KUBE_CONFIG", "WERF_KUBECONFIG", "KUBECONFIG"),
        EnvironmentFlag(
            "--kube-config-base64", .text, "WERF_KUBE_CONFIG_BASE64", "WERF_KUBECONFIG_BASE64", "KUBECONFIG_BASE64"),
        EnvironmentFlag("--kube-context", .text),
        EnvironmentFlag("--require-mesh", .isSet, "WEFT_REQUIRE_MESH", "WERF_REQUIRE_MESH"),
    ]
}

struct LogFlags: ParsableArguments {
    @Flag(help: "Print only errors.")
    var logQuiet = false

    @Flag(help: "Print verbose output.")
    var logVerbose = false

    @Flag(help: "Print debug output, for bug reports.")
    var logDebug = false

    @Option(
        help: ArgumentHelp("Color output: auto, on or off.", valueName: "mode"), completion: Completions.colourModes)
    var logColorMode = "auto"

    @Flag(inversion: .prefixedNo, help: "Draw blocks and borders instead of plain lines.")
    var logPretty = true

    @Option(help: ArgumentHelp("Line width (default: the terminal width, or 140).", valueName: "columns"))
    var logTerminalWidth: Int?

    @Flag(help: "Prefix every line with the time.")
    var logTime = false

    static let environment: [EnvironmentFlag] = [
        EnvironmentFlag("--log-quiet", .isSet),
        EnvironmentFlag("--log-verbose", .isSet, "WERF_LOG_VERBOSE", "WERF_VERBOSE"),
        EnvironmentFlag("--log-debug", .isSet, "WERF_LOG_DEBUG", "WERF_DEBUG"),
        EnvironmentFlag("--log-color-mode", .text), EnvironmentFlag("--log-pretty", .isNotCleared),
        EnvironmentFlag("--log-terminal-width", .text), EnvironmentFlag("--log-time", .isSet),
    ]
}

struct BuildFlags: ParsableArguments {
    @Flag(name: [.long, .customShort("p")], inversion: .prefixedNo, help: "Build independent stages in parallel.")
    var parallel = true

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp("Maximum concurrent stages per node; -1 for no limit.", valueName: "number"))
    var parallelTasksLimit = 5

    @Flag(help: "After a failure, keep building everything that does not depend on the failed stage.")
    var keepGoing = false

    @Flag(help: "Write a report of what was built.")
    var saveBuildReport = false

    @Option(
        help: ArgumentHelp("Build report file: .json or .env; .json if it has no extension.", valueName: "path"),
        completion: .file())
    var buildReportPath = BuildReportPath.standard

    @Flag(
        name: [.long, .customLong("require-built-images"), .customShort("Z")],
        help: "Do not build; fail if any image is missing from the repo.")
    var checkBuiltImages = false

    @Flag(help: "Run all steps again, and publish new tags that later builds prefer.")
    var noCache = false

    @Option(
        help: ArgumentHelp(
            "Like --no-cache, for this Dockerfile stage and what is built on it; may be repeated, or a "
                + "comma-separated list.", valueName: "stage"))
    var noCacheFilter: [String] = []

    @Flag(help: "Select only final images.")
    var finalImagesOnly = false

    @Option(
        help: ArgumentHelp(
            "How long publishing waits while the registry or the ledger is unavailable, such as 30s, 5m or 1h.",
            valueName: "time"))
    var publishTimeout = "5m"

    @Option(
        help: ArgumentHelp(
            "Compression of new and exported layers: gzip (default) or zstd, which older runtimes can't pull.",
            valueName: "format"), completion: .list(["gzip", "zstd"]))
    var compression: String?

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp("1 to 9 for gzip (default: 1), 1 to 19 for zstd (default: 3).", valueName: "level"))
    var compressionLevel: String?

    func validate() throws {
        guard checkBuiltImages, noCache || !noCacheFilter.isEmpty else { return }
        throw ValidationError(
            "\(noCache ? "--no-cache" : "--no-cache-filter") builds stages again, and --check-built-images builds "
                + "nothing: use one of them")
    }

    static let environment: [EnvironmentFlag] = [
        EnvironmentFlag("--parallel", .isNotCleared), EnvironmentFlag("--parallel-tasks-limit", .text),
        EnvironmentFlag("--keep-going", .isSet), EnvironmentFlag("--publish-timeout", .text),
        EnvironmentFlag("--save-build-report", .isSet), EnvironmentFlag("--build-report-path", .text),
        EnvironmentFlag("--check-built-images", .isSet, "WERF_CHECK_BUILT_IMAGES", "WERF_REQUIRE_BUILT_IMAGES"),
        EnvironmentFlag("--final-images-only", .isSet), EnvironmentFlag("--no-cache", .isSet),
        EnvironmentFlag("--no-cache-filter", .list), EnvironmentFlag("--compression", .text),
        EnvironmentFlag("--compression-level", .text),
    ]
}
