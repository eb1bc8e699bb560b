// The flags that say where stages are stored, locked and built; names, defaults and variables are werf's.
import ArgumentParser
import CommandOptions
import WerfFlags

struct RepoFlags: ParsableArguments, MeshOption {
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

    var options: RepoOptions {
        var options = RepoOptions(
            repo: repo, secondaryRepo: secondaryRepo, cacheRepo: cacheRepo, insecureRegistry: insecureRegistry,
            skipTlsVerifyRegistry: skipTlsVerifyRegistry, containerRegistryMirror: containerRegistryMirror,
            dockerConfig: dockerConfig, homeDir: homeDir, backendStoragePath: backendStoragePath,
            synchronization: synchronization, kubeConfig: kubeConfig, kubeConfigBase64: kubeConfigBase64,
            kubeContext: kubeContext.last, mesh: mesh, metaRepo: metaRepo)
        options.requireMesh = requireMesh
        return options
    }
}
