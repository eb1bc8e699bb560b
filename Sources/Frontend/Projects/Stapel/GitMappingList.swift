// `git` of a Stapel image: mappings of the project's repository and of remote ones.
import GoCompat
import Stages

enum GitMappingList {
    /// The keys of `stageDependencies`.
    static let stages: [UserStage] = [.install, .beforeSetup, .setup]
    private static let revisionKeys = ["branch", "tag", "commit"]
    private static let keys = FileMapping.keys + revisionKeys + ["url", "basicAuth", "stageDependencies"]

    /// Local mappings, then remote ones.
    static func read(_ image: FieldReader, context: DocumentContext) throws(ConfigError) -> [GitMapping] {
        var mappings: [GitMapping] = []
        for node in try image.list("git") ?? [] {
            let fields = try FieldReader(node, in: context.source, section: "a git mapping")
            try fields.allow(keys)
            var mapping = GitMapping(
                remote: try remote(fields, context), files: try FileMapping(fields, kind: .git, context: context),
                location: context.source.location(node))
            if let dependencies = try fields.fields("stageDependencies") {
                try dependencies.allow(stages.map(\.rawValue))
                for stage in stages where dependencies.node(stage.rawValue) != nil {
                    mapping.stageDependencies[stage] = try dependencies.relativeGlobs(stage.rawValue)
                }
            }
            mappings.append(mapping)
        }
        return mappings.filter { $0.remote == nil } + mappings.filter { $0.remote != nil }
    }

    private static func remote(_ fields: FieldReader, _ context: DocumentContext) throws(ConfigError) -> GitRemote? {
        var written: [(key: String, text: String)] = []
        for key in revisionKeys {
            if let text = try argument(key, fields) { written.append((key, text)) }
        }
        guard let url = try argument("url", fields) else {
            guard let key = written.first?.key ?? fields.node("basicAuth").map({ _ in "basicAuth" }) else { return nil }
            throw fields.error(key, "`\(key)` is only for a remote repository.", hint: "Add `url`, or remove it.")
        }
        guard written.count <= 1 else {
            throw fields.error(
                written[1].key, "a git mapping can't have both `\(written[0].key)` and `\(written[1].key)`.",
                hint: "Keep one.")
        }
        var remote = GitRemote(url: url, name: GitRemote.name(ofURL: url), revision: .defaultBranch)
        switch written.first {
        case ("tag", let name)?: remote.revision = .tag(name)
        case ("commit", let id)?:
            guard id.allSatisfy({ $0.isASCII && $0.isHexDigit }) else {
                throw fields.error(
                    "commit", "`commit` must be a commit's hash: \(id).", hint: "For a name, use `tag` or `branch`.")
            }
            remote.revision = .commit(id)
        case let branch:
            if let branch { remote.revision = .branch(branch.text) }
            guard !context.giterminism.allowsGitBranch else { break }
            try context.requireLoose(
                fields.node("branch") ?? fields.node, "a remote git mapping without `tag` or `commit`",
                orSet: "config.stapel.git.allowBranch")
        }
        remote.basicAuth = try basicAuth(fields, context)
        return remote
    }

    /// A value that becomes an argument of git. It is not shown: a URL may hold a password.
    private static func argument(_ key: String, _ fields: FieldReader) throws(ConfigError) -> String? {
        guard let text = try fields.nonEmpty(key) else { return nil }
        guard text.utf8.first != UInt8(ascii: "-"), text.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7F }) else {
            throw fields.error(
                key, "`\(key)` can't begin with `-` or contain control characters.", hint: "Remove them.")
        }
        return text
    }

    /// As in werf, giterminism does not restrict the password's source.
    private static func basicAuth(
        _ mapping: FieldReader, _ context: DocumentContext
    ) throws(ConfigError) -> GitRemote.BasicAuth? {
        guard let fields = try mapping.fields("basicAuth") else { return nil }
        try fields.allow(["username", "password"])
        let hint = "Write `password: {env: NAME}`, `{src: FILE}` or `{value: TEXT}`."
        var sources: [Secret.Source] = []
        if fields.node("password")?.pairs != nil, let password = try fields.fields("password") {
            try password.allow(["env", "src", "value"])
            if let name = try password.nonEmpty("env") { sources.append(.environment(name)) }
            if let value = try password.nonEmpty("value") { sources.append(.value(value)) }
            if let path = try password.nonEmpty("src") {
                let home = context.options.homeDirectory
                let base = context.options.projectDirectory
                sources.append(.file(RelativePath.expand(path, home: home, base: base)))
            }
        }
        guard let source = sources.first, sources.count == 1 else {
            throw fields.error("password", "`password` needs exactly one of `env`, `src` and `value`.", hint: hint)
        }
        return GitRemote.BasicAuth(
            username: try fields.string("username") ?? "", password: Secret(id: "password", source: source))
    }
}

extension GitRemote {
    /// The last two elements of the URL without `.git`, or the whole URL if it has no two. It enters werf's digests.
    package static func name(ofURL url: String) -> String {
        var rest = Array(url.utf8)[...]
        if rest.last == GoPath.slash { rest.removeLast() }
        guard let slash = rest.lastIndex(of: GoPath.slash) else { return url }
        let last = rest[(slash + 1)...]
        guard !last.isEmpty, !last.contains(UInt8(ascii: " ")),
            let start = rest[..<slash].lastIndex(where: { $0 == GoPath.slash || $0 == UInt8(ascii: ":") })
        else { return url }
        let suffix = ".git".utf8
        if last.count > suffix.count, last.suffix(suffix.count).elementsEqual(suffix) { rest.removeLast(suffix.count) }
        return GoPath.text(rest[(start + 1)...])
    }
}
