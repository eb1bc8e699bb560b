// The flags that select a project and say how to read it; names, defaults and variables are werf's.
import ArgumentParser
import ProjectLoading
import Projects
import WerfFlags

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
        help: ArgumentHelp(
            "Version of werf that the project is written for (default: the comment `# werf-version: N` in werf.yaml). "
                + "Variable: WEFT_WERF_VERSION.",
            valueName: "2|3"), completion: .list(["2", "3"]),
        transform: { (text: String) throws -> WerfVersion in
            guard let version = WerfVersion(number: text) else { throw ValidationError("expected 2 or 3") }
            return version
        })
    var werfVersion: WerfVersion?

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
        EnvironmentFlag("--werf-version", .text, "WEFT_WERF_VERSION"),
    ]

    var options: ProjectOpening {
        var opening = ProjectOpening(
            dir: dir, gitWorkTree: gitWorkTree, config: config, configTemplatesDir: configTemplatesDir,
            configRenderPath: configRenderPath, giterminismConfig: giterminismConfig,
            looseGiterminism: looseGiterminism, dev: dev, devBranch: devBranch, devIgnore: devIgnore, env: env,
            debugTemplates: debugTemplates, platform: platform, projectName: projectName,
            skipImageSpecStage: skipImageSpecStage, configLimits: configLimitFactor ?? ConfigLimits())
        opening.allowIncludesUpdate = allowIncludesUpdate
        opening.virtualMerge = virtualMerge
        opening.werfVersion = werfVersion
        opening.sshKeys = sshKey
        return opening
    }
}
