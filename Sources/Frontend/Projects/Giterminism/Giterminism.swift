// werf-giterminism.yaml: what a build may take from outside the commit. Everything not named here is refused.

package struct Giterminism: Sendable {
    /// `cli.allowCustomTags`
    package private(set) var allowsCustomTags = false
    /// `config.allowUncommitted`
    package private(set) var allowsUncommittedConfig = false
    /// `config.stapel.allowFromLatest`
    package private(set) var allowsFromLatest = false
    /// `config.stapel.git.allowBranch`
    package private(set) var allowsGitBranch = false
    /// `config.stapel.mount.allowBuildDir`
    package private(set) var allowsMountOfBuildDirectory = false
    /// `includes.allowIncludesUpdate`
    package private(set) var allowsIncludesUpdate = false

    /// What the file holds and werf ignores: unknown keys, repeated keys and further documents.
    package private(set) var warnings: [ConfigError] = []
    /// Where the first unknown key is, which werf 2 ignores and werf 3 rejects.
    private(set) var unknownKey: ConfigLocation?

    private var environmentVariables = NameRules()
    private var secretEnvironmentVariables: Set<String> = []
    private var secretFiles: [String] = []
    private var secretValueIDs: Set<String> = []
    private var uncommittedTemplates = PathGlobs()
    private var uncommittedTemplateFiles = PathGlobs()
    private var mountPaths = PathGlobs()
    private var uncommittedDockerfiles = PathGlobs()
    private var uncommittedIgnoreFiles = PathGlobs()
    private var contextAddFiles = PathGlobs()
    private var uncommittedHelmFiles = PathGlobs()

    /// Nothing is allowed: what holds without a file.
    package init() {}

    /// `env NAME` in templates. A `/REGEX/` is searched for as `^REGEX$`, so `/a|b/` is `^a` or `b$`, as in werf.
    package func allowsEnvironmentVariable(_ name: String) -> Bool { environmentVariables.match(name) }
    package func allowsSecretEnvironmentVariable(_ name: String) -> Bool { secretEnvironmentVariables.contains(name) }
    package func allowsSecretValue(_ id: String) -> Bool { secretValueIDs.contains(id) }
    /// A file outside git, by its path from the project's root, in a Dockerfile's context.
    package func allowsContextAddFile(_ path: String) -> Bool { contextAddFiles.match(path) }
    /// A template under .werf that differs from the commit; by its path from the project's root.
    package func allowsUncommittedTemplate(_ path: String) -> Bool { uncommittedTemplates.match(path) }
    /// A file read by `.Files` that differs from the commit.
    package func allowsUncommittedTemplateFile(_ path: String) -> Bool { uncommittedTemplateFiles.match(path) }
    package func allowsUncommittedDockerfile(_ path: String) -> Bool { uncommittedDockerfiles.match(path) }
    package func allowsUncommittedIgnoreFile(_ path: String) -> Bool { uncommittedIgnoreFiles.match(path) }
    package func allowsUncommittedHelmFile(_ path: String) -> Bool { uncommittedHelmFiles.match(path) }
    package func allowsMount(fromPath path: String) -> Bool { mountPaths.match(path) }

    /// Paths from the project's root, without wildcards, outside which no file may be uncommitted; nil when any may.
    package var uncommittedRoots: [String]? {
        let lists = [uncommittedTemplates, uncommittedTemplateFiles, uncommittedDockerfiles, uncommittedIgnoreFiles]
        let roots = lists.flatMap(\.roots)
        return allowsUncommittedConfig || roots.contains("") ? nil : roots
    }

    /// Patterns and path are made absolute before they are compared, as far as the folders are known.
    package func allowsSecretFile(_ path: String, home: String?, base: String?) -> Bool {
        let globs = secretFiles.compactMap { PathGlob(RelativePath.expand($0, home: home, base: base)) }
        let full = RelativePath.expand(path, home: home, base: base)
        return globs.contains { $0.matches(full) }
    }

    /// Reads the text of the file. What is ignored allows nothing.
    package init(text: String, file: String, limits: ConfigLimits = ConfigLimits()) throws(ConfigError) {
        let source = ConfigSource(file: file, limits: limits)
        var composer = YAMLComposer(source: source, isLenient: true)
        guard let node = try composer.compose(text) else {
            throw source.error(1, "the file is empty.", hint: "Write `giterminismConfigVersion: 1`.")
        }
        warnings = composer.warnings
        let root = try FieldReader(node, in: source, section: "the giterminism file")
        expect(root, ["giterminismConfigVersion", "cli", "config", "helm", "includes"])
        let version = root.node("giterminismConfigVersion")?.scalar
        guard version?.text == "1" || version?.integer == 1 else {
            throw root.error("giterminismConfigVersion", "`giterminismConfigVersion` must be 1.")
        }
        if let cli = try root.fields("cli") {
            expect(cli, ["allowCustomTags"])
            allowsCustomTags = try cli.bool("allowCustomTags") ?? false
        }
        if let helm = try root.fields("helm") {
            expect(helm, ["allowUncommittedFiles"])
            uncommittedHelmFiles = try helm.globs("allowUncommittedFiles")
        }
        if let includes = try root.fields("includes") {
            expect(includes, ["allowIncludesUpdate"])
            allowsIncludesUpdate = try includes.bool("allowIncludesUpdate") ?? false
        }
        if let config = try root.fields("config") { try read(config) }
    }
}

extension Giterminism {
    private mutating func expect(_ fields: FieldReader, _ known: [String]) {
        let unknown = fields.unknownKeys(known, consequence: " is ignored")
        warnings += unknown
        unknownKey = unknownKey ?? unknown.first.map { ConfigLocation(file: $0.file, line: $0.line ?? 0) }
    }

    private mutating func read(_ config: FieldReader) throws(ConfigError) {
        expect(
            config,
            [
                "allowUncommitted", "allowUncommittedTemplates", "goTemplateRendering", "secrets", "stapel",
                "dockerfile",
            ])
        allowsUncommittedConfig = try config.bool("allowUncommitted") ?? false
        uncommittedTemplates = try config.globs("allowUncommittedTemplates")
        if let rendering = try config.fields("goTemplateRendering") {
            expect(rendering, ["allowEnvVariables", "allowUncommittedFiles"])
            environmentVariables = try NameRules(rendering, key: "allowEnvVariables")
            uncommittedTemplateFiles = try rendering.globs("allowUncommittedFiles")
        }
        if let secrets = try config.fields("secrets") {
            expect(secrets, ["allowEnvVariables", "allowFiles", "allowValueIds"])
            secretEnvironmentVariables = Set(try secrets.strings("allowEnvVariables") ?? [])
            secretValueIDs = Set(try secrets.strings("allowValueIds") ?? [])
            _ = try secrets.globs("allowFiles")
            secretFiles = try secrets.strings("allowFiles") ?? []
        }
        if let dockerfile = try config.fields("dockerfile") {
            expect(dockerfile, ["allowUncommitted", "allowUncommittedDockerignoreFiles", "allowContextAddFiles"])
            uncommittedDockerfiles = try dockerfile.globs("allowUncommitted")
            uncommittedIgnoreFiles = try dockerfile.globs("allowUncommittedDockerignoreFiles")
            contextAddFiles = try dockerfile.globs("allowContextAddFiles")
        }
        if let stapel = try config.fields("stapel") { try readStapel(stapel) }
    }

    private mutating func readStapel(_ stapel: FieldReader) throws(ConfigError) {
        expect(stapel, ["allowFromLatest", "git", "mount"])
        allowsFromLatest = try stapel.bool("allowFromLatest") ?? false
        if let git = try stapel.fields("git") {
            expect(git, ["allowBranch"])
            allowsGitBranch = try git.bool("allowBranch") ?? false
        }
        if let mount = try stapel.fields("mount") {
            expect(mount, ["allowBuildDir", "allowFromPaths"])
            allowsMountOfBuildDirectory = try mount.bool("allowBuildDir") ?? false
            mountPaths = try mount.globs("allowFromPaths")
        }
    }
}
