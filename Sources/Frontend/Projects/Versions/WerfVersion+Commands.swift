// The rules in which the commands for deploying and cleaning differ between werf 2 and werf 3.

extension WerfVersion {
    /// `ci-env` starts from `DOCKER_AUTH_CONFIG` whenever that is set.
    package var prefersDockerAuthConfig: Bool { self == .three }
    /// `ci-env` sets `WERF_LOG_COLOR_MODE`.
    package var setsLogColorMode: Bool { self != .three }
    /// Helm values have `global.env` without `WERF_LEGACY_VALUES_GLOBAL_ENV`.
    package var hasGlobalEnv: Bool { self != .three }
    /// The images that the default cleanup policy keeps of main, master, staging and production. werf 2.88.1 keeps 2 as
    /// well, but a smaller number would delete images that earlier releases of weft kept.
    package var imagesOfMainBranches: Int { self == .three ? 2 : 10 }
}
