// The part of `RepoFlags` that a build without a repo has: mesh, store and access to registries.
import ArgumentParser
import CommandOptions
import DockerFlags
import WerfFlags

struct DockerHostFlags: ParsableArguments, MeshOption {
    @Option(
        help: ArgumentHelp(
            "Client config of the mesh to build on (default: $WEFT_MESH, ~/.weft/mesh.yaml, or /etc/weft/mesh.yaml on "
                + "a node's host); `none` builds locally.", valueName: "file"), completion: .file())
    var mesh: String?

    @Flag(help: "Fail if the mesh can't be used, instead of building locally.")
    var requireMesh = false

    @Option(help: ArgumentHelp("Directory of layers, blobs and caches.", valueName: "path"), completion: .directory)
    var backendStoragePath = DefaultStore.path

    @Option(
        help: ArgumentHelp("Directory of lock files (default: ~/.werf); WERF_HOME overrides it.", valueName: "path"),
        completion: .directory)
    var homeDir: String?

    @Option(help: ArgumentHelp("Mirror of docker.io (https only); may be repeated.", valueName: "address"))
    var containerRegistryMirror: [String] = []

    @OptionGroup var tls: RegistryTLSFlags

    static let environment = RepoFlags.environment.filter { variable in
        DockerFlagTable.rows.contains { $0.name == variable.flag }
    }

    func options(dockerConfig: String?) -> RepoOptions {
        var options = RepoOptions(
            repo: ":local", secondaryRepo: [], cacheRepo: [], insecureRegistry: tls.insecureRegistry,
            skipTlsVerifyRegistry: tls.skipTlsVerifyRegistry, containerRegistryMirror: containerRegistryMirror,
            dockerConfig: dockerConfig, homeDir: homeDir, backendStoragePath: backendStoragePath,
            synchronization: nil, kubeConfig: [], kubeConfigBase64: [], kubeContext: nil, mesh: mesh)
        options.requireMesh = requireMesh
        return options
    }
}
