// The repos, registries, locks and store of a build: the values of the flags of the same names.

package struct RepoOptions: Sendable {
    package var repo: String
    package var metaRepo: String?
    package var secondaryRepo: [String]
    package var cacheRepo: [String]
    package var insecureRegistry: Bool
    package var skipTlsVerifyRegistry: Bool
    package var containerRegistryMirror: [String]
    package var dockerConfig: String?
    package var homeDir: String?
    package var backendStoragePath: String
    package var synchronization: String?
    package var kubeConfig: [String]
    package var kubeConfigBase64: [String]
    package var kubeContext: String?
    package var mesh: String?
    package var requireMesh = false

    package init(
        repo: String, secondaryRepo: [String], cacheRepo: [String], insecureRegistry: Bool, skipTlsVerifyRegistry: Bool,
        containerRegistryMirror: [String], dockerConfig: String?, homeDir: String?, backendStoragePath: String,
        synchronization: String?, kubeConfig: [String], kubeConfigBase64: [String], kubeContext: String?, mesh: String?,
        metaRepo: String? = nil
    ) {
        self.repo = repo
        self.metaRepo = metaRepo
        self.secondaryRepo = secondaryRepo
        self.cacheRepo = cacheRepo
        self.insecureRegistry = insecureRegistry
        self.skipTlsVerifyRegistry = skipTlsVerifyRegistry
        self.containerRegistryMirror = containerRegistryMirror
        self.dockerConfig = dockerConfig
        self.homeDir = homeDir
        self.backendStoragePath = backendStoragePath
        self.synchronization = synchronization
        self.kubeConfig = kubeConfig
        self.kubeConfigBase64 = kubeConfigBase64
        self.kubeContext = kubeContext
        self.mesh = mesh
    }
}
