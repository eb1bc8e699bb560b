// The project as it was at other commits of the local repository, which is never fetched from.
import BuildInputs
package import FileTrees
package import Git
import GoCompat
import Includes
package import Projects
import Synchronization
import SystemPackage
import Tasks

/// Starts no process and reads nothing before it is asked.
package final class ProjectHistory: Sendable {
    /// Commits whose whole trees are in memory at once.
    private static let openedMax = 8

    /// The commit that is built; with `--dev`, the one that was made of the work tree.
    let head: Commit
    private let tree: FileTree
    private let repository: Repository
    private let paths: CommitPaths
    private let files: ProjectFileSet
    private let changes: SeenChanges
    private let configPath: String
    private let options: ProjectOptions
    private let environment: [String: String]
    private let cache: TreeCache?
    private let commits = Mutex<[ObjectID: Commit?]>([:])
    /// The one that was used last is the last.
    private let opened = Mutex<[Snapshot]>([])
    private let selfContained = OnceValue<Bool>()

    /// - Parameter files: what today's configuration was read from, with `options` and `environment`.
    package init(
        _ repository: Repository, head: CommitFiles, files: ProjectFileSet, changes: SeenChanges, configPath: String,
        options: ProjectOptions, environment: [String: String], cache: TreeCache?
    ) {
        self.repository = repository.withoutFetching()
        paths = CommitPaths(self.repository)
        self.head = head.commit
        tree = head.tree
        self.files = files
        self.changes = changes
        self.configPath = configPath
        var quiet = options
        quiet.debug = nil
        quiet.warn = nil
        self.options = quiet
        self.environment = environment
        self.cache = cache
    }

    /// Nil unless `text`, which anybody may have written, is the full id of a commit that is here.
    func commit(_ text: String) -> Commit? {
        guard let id = ObjectID(text) else { return nil }
        if id == head.id { return head }
        return commits.withLock { commits in
            if let known = commits[id] { return known }
            let commit = try? repository.commit(id)
            commits[id] = .some(commit)
            return commit
        }
    }

    /// False where something may have been read that `head` does not hold or pin: from the disk under loose giterminism,
    /// or from the latest commits of includes.
    var isHeadBuilt: Bool {
        if options.usesLatestIncludes, !files.includes.isEmpty { return false }
        return !options.looseGiterminism || (try? changes.all().isEmpty) ?? false
    }

    // MARK: Comparing without reading

    /// Whether the configuration is sure to render as today's does.
    func hasSameConfig(_ commit: Commit) throws -> Bool {
        guard isHeadBuilt else { return false }
        if commit.id == head.id { return true }
        guard files.includes.isEmpty, try selfContained.value(isSelfContained) else { return false }
        // werf.yaml would go before werf.yml.
        let inputs = [
            configPath, options.configPath ?? "werf.yaml", options.giterminismPath, options.templatesDirectory,
            Include.configPath,
        ]
        return try inputs.allSatisfy { try paths.isEqual(place(of: $0), in: commit, to: tree) }
    }

    /// Whether the templates are sure to read no other file of the commit, nor its id.
    private func isSelfContained() throws -> Bool {
        let directory = GoPath.text(GoPath.formatted(options.templatesDirectory.utf8))
        guard try !tree.files(scope: place(of: directory)).contains(where: { $0.kind == .link }) else { return false }
        let templates = try files.templates.list(under: directory, suffix: ".tmpl")
        let texts = try [files.config.read(configPath)] + templates.map(files.templates.read)
        let names = [".Files", "\"Files\"", "`Files`", "Commit"]
        return !texts.contains { text in names.contains { text?.firstRange(of: $0.utf8) != nil } }
    }

    /// Whether the Dockerfile, the ignore file and the context of `image` are sure to be today's.
    func hasSameFiles(_ image: DockerfileImage, _ commit: Commit) throws -> Bool {
        guard isHeadBuilt else { return false }
        if commit.tree == head.tree { return true }
        guard files.includes.isEmpty, try paths.isEqual(place(of: Include.configPath), in: commit, to: tree) else {
            return false
        }
        let context = place(of: image.context)
        for name in [image.dockerfilePath] + image.ignoreFilePaths(in: image.werfVersion) {
            let path = place(of: name)
            guard GoPath.isStrictlyInside(path, base: context), let found = try tree.lookUp(path) else { return false }
            if case .found(let node) = found, node.kind == .link { return false }
        }
        let above = context.isEmpty ? [] : [[]] + ContextSelection.folders(of: context).map { $0 + [GoPath.slash] }
        return try ([context] + above.map { $0 + ".gitattributes".utf8 }).allSatisfy {
            try paths.isEqual($0, in: commit, to: tree)
        }
    }

    /// The id of today's context directory.
    func contextID(_ image: DockerfileImage) -> ObjectID? { (try? tree.node(at: place(of: image.context)))?.id }

    private func place(of path: String) -> PathBytes {
        GoPath.formatted((repository.projectPath.isEmpty ? path : repository.projectPath + "/" + path).utf8)
    }

    // MARK: Reading

    final class Snapshot: Sendable {
        let commit: Commit
        let tree: ProjectTree
        let files: ProjectFileSet
        fileprivate let project = OnceValue<Project?>()

        fileprivate init(_ commit: Commit, _ tree: ProjectTree, _ files: ProjectFileSet) {
            self.commit = commit
            self.tree = tree
            self.files = files
        }
    }

    /// What the commit's giterminism allows to be uncommitted comes from today's disk. Includes are those of the
    /// commit's lock file, from the clones that are here.
    func snapshot(of commit: Commit) throws -> Snapshot {
        try opened.withLock { opened in
            let snapshot = try opened.firstIndex { $0.commit == commit }.map { opened.remove(at: $0) } ?? open(commit)
            opened = opened.suffix(Self.openedMax - 1) + [snapshot]
            return snapshot
        }
    }

    private func open(_ commit: Commit) throws -> Snapshot {
        let committed = try repository.files(of: commit.id, cache: cache)
        func view(_ allows: (@Sendable (String) -> Bool)?) -> PastFiles {
            let giterminism = Git.Giterminism.strict(allowsUncommitted: allows, isDevelopment: true)
            return PastFiles(files: GitProjectFiles(committed, in: repository, giterminism: giterminism))
        }
        var files = ProjectFileSet(under: try ProjectReader.readGiterminism(options, view(nil))) { view($0) }
        let remotes = repository.remotes
        if let resolver = try IncludeResolver(
            files.others, options: options, remotes: remotes,
            secret: { [environment] in try $0.bytes(environment: environment) })
        {
            files = files.including(try resolver.files(at: IncludesLock(in: files.others, limits: options.limits)))
        }
        return Snapshot(commit, .commit(committed, in: repository, changes: nil), files)
    }

    /// Nil where the commit's configuration can't be read with today's environment, or has no such Dockerfile image.
    func image(named name: String, at commit: Commit) throws -> DockerfileImage? {
        let snapshot = try snapshot(of: commit)
        let facts = CommitFacts(hash: commit.id.hex, humanDate: commit.time.human, unixDate: Int(commit.time.seconds))
        return snapshot.project.value {
            try? ProjectReader.read(options, files: snapshot.files, environment: environment, commit: facts)
        }?.image(named: name)?.dockerfile
    }
}

/// A file that only today's disk has was not there.
private struct PastFiles: ProjectFiles {
    let files: GitProjectFiles

    func read(_ path: String) throws -> [UInt8]? { try files.read(path) }
    func exists(_ path: String) throws -> Bool { try files.exists(path) }
    func isAnywhere(_ path: String) throws -> Bool { try files.exists(path) }
    func isDirectory(_ path: String) throws -> Bool { try files.isDirectory(path) }
    func glob(_ pattern: String) throws -> [String] { try files.glob(pattern) }
    func list(under folder: String, suffix: String) throws -> [String] { try files.list(under: folder, suffix: suffix) }
}
