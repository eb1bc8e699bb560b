// The rules in which werf 2 and werf 3 differ (WerfVersions.md).

/// All code that depends on the version asks one of these properties. Digests, records and nodes see only the results,
/// so the versions share a stage whose inputs are equal.
package enum WerfVersion: Sendable {
    case two, three
    /// Nothing names the version. Images follow whichever rule can't leave them stale or with an ignored file, and
    /// commands follow werf 2.
    case undecided

    /// Reads `2` or `3`, also as part of a release such as `v3.17.2`.
    package init?(number text: some StringProtocol) {
        let parts = text.dropFirst(text.first == "v" ? 1 : 0).split(separator: ".", omittingEmptySubsequences: false)
        guard parts.dropFirst().prefix(1).allSatisfy({ Int($0) != nil }) else { return nil }
        switch parts.first {
        case "2": self = .two
        case "3": self = .three
        default: return nil
        }
    }

    // MARK: Images

    /// A user stage depends on all files of a git mapping that declares neither it nor a later stage.
    var hasDefaultStageDependencies: Bool { self != .two }
    /// An import keeps the directory that another import writes into.
    var mergesImports: Bool { self != .two }
    /// `.Files.Exists` and `.Files.IsDir` see the files of includes.
    var findsIncludedFiles: Bool { self != .two }
    var ignoreFileSuffixes: [String] { self == .two ? [".dockerignore"] : [".dockerignore", ".containerignore"] }
    package var appliesSpecToStagedImages: Bool { self != .two }
    /// A Dockerfile stays in its context although the ignore file names it.
    package var keepsIgnoredDockerfile: Bool { self == .three }
    /// FROM is a stage of every staged image, as with `WERF_STAGED_DOCKERFILE_VERSION=v2` in werf 2.
    package var hasFromStages: Bool { self == .three }
    /// A build fails for `stageDependencies` of a stage without commands.
    package var refusesUnusedStageDependencies: Bool { self == .three }

    // MARK: Commands

    /// `--final-images-only` is the default of `build` and `config list`.
    package var selectsFinalImagesOnly: Bool { self == .three }
    /// Final images also get the tags by which werf 3 finds them.
    package var publishesAnchors: Bool { self == .three }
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
