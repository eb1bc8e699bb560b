// werf-includes.lock: the commit of each include, read and written as werf does.

package struct IncludesLock: Sendable {
    package static let path = "werf-includes.lock"
    package static let updateHint = "Run `weft includes update` and commit \(path)."

    private struct Entry: Sendable {
        let url: String
        let revision: GitRemote.Revision
        let commit: String
        let location: ConfigLocation
    }

    private var entries: [Entry] = []

    package init() {}

    /// Throws when there is no such file.
    package init(in files: any ProjectFiles, limits: ConfigLimits) throws(ConfigError) {
        guard let text = try ConfigFile.read(Self.path, in: files, limits) else {
            throw ConfigError(
                file: Self.path, problem: "file not found, and \(Include.configPath) needs it.", hint: Self.updateHint)
        }
        do { entries = try Self.entries(text, ConfigSource(file: Self.path, limits: limits)) } catch {
            throw ConfigError(
                file: error.file, line: error.line, column: error.column, problem: error.problem, hint: Self.updateHint)
        }
    }

    /// The lock that a command must use; nil where it takes the latest commits, which giterminism must allow.
    package static func required(in files: any ProjectFiles, options: ProjectOptions) throws(ConfigError)
        -> IncludesLock?
    {
        guard options.usesLatestIncludes else { return try IncludesLock(in: files, limits: options.limits) }
        if options.looseGiterminism { return nil }
        if try ProjectReader.readGiterminism(options, files).allowsIncludesUpdate { return nil }
        throw ConfigError(
            file: "--allow-includes-update", problem: "the flag is not allowed by giterminism.",
            hint: "Set includes.allowIncludesUpdate in \(options.giterminismPath), or run `weft includes update`.")
    }

    private static func entries(_ text: String, _ source: ConfigSource) throws(ConfigError) -> [Entry] {
        var composer = YAMLComposer(source: source, isLenient: true)
        guard let node = try composer.compose(text) else { return [] }
        var entries: [Entry] = []
        for item in try FieldReader(node, in: source, section: "the file").list("includes") ?? [] {
            let fields = try FieldReader(item, in: source, section: "an entry")
            let commit = try fields.string("commit") ?? ""
            let tag = try fields.nonEmpty("tag")
            let branch = try fields.nonEmpty("branch")
            let revision: GitRemote.Revision = tag.map { .tag($0) } ?? branch.map { .branch($0) } ?? .commit(commit)
            entries.append(
                Entry(
                    url: try fields.string("git") ?? "", revision: revision, commit: commit,
                    location: source.location(item)))
        }
        return entries
    }

    /// A whole id.
    package func commit(of include: Include) throws(ConfigError) -> String {
        let candidates = entries.filter { $0.url == include.remote.url }
        let wanted = include.remote.revision
        guard
            let entry = candidates.last(where: { $0.revision == wanted })
                ?? candidates.last(where: { Self.entry($0.revision, serves: wanted) })
        else { throw include.location.error("\(Self.path) has no entry for this include.", hint: Self.updateHint) }
        guard [40, 64].contains(entry.commit.utf8.count), entry.commit.allSatisfy({ $0.isASCII && $0.isHexDigit })
        else { throw entry.location.error("`commit` must be a whole commit id.", hint: Self.updateHint) }
        return entry.commit
    }

    /// werf writes one entry for a branch and a tag of the same name, and an abbreviated commit in full.
    private static func entry(_ locked: GitRemote.Revision, serves wanted: GitRemote.Revision) -> Bool {
        switch (locked, wanted) {
        case (.branch(let one), .tag(let other)), (.tag(let one), .branch(let other)): one == other
        case (.commit(let id), .commit(let digits)): digits.utf8.count >= 4 && id.hasPrefix(digits.lowercased())
        default: false
        }
    }

    /// Adds an entry, unless there is one for that URL and revision.
    package mutating func pin(_ include: Include, to commit: String) {
        var revision = include.remote.revision
        if case .commit = revision { revision = .commit(commit) }
        guard !entries.contains(where: { $0.url == include.remote.url && $0.revision == revision }) else { return }
        entries.append(Entry(url: include.remote.url, revision: revision, commit: commit, location: include.location))
    }

    /// With werf's indentation, so that neither program's update changes the other's lines.
    package var text: String {
        var text = entries.isEmpty ? "includes: []\n" : "includes:\n"
        for entry in entries {
            text += "    - git: \(YAMLWriter.scalar(entry.url))\n"
            if case .branch(let name) = entry.revision { text += "      branch: \(YAMLWriter.scalar(name))\n" }
            if case .tag(let name) = entry.revision { text += "      tag: \(YAMLWriter.scalar(name))\n" }
            text += "      commit: \(YAMLWriter.scalar(entry.commit))\n"
        }
        return text
    }
}
