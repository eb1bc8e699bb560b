// The object stores of a commit: the repository's own, and those of the submodules that were needed so far.
import FileTrees
import GoCompat
import Synchronization
import SystemPackage
import Tasks

/// One repository in a commit's tree.
struct TreeSource: Sendable {
    /// From the top of the work tree; empty for the repository itself.
    let path: PathBytes
    let objects: ObjectReader
    /// Its paths begin at `path`, and it opens no submodule.
    let tree: FileTree
    /// Its `.gitmodules`, once a submodule has needed it.
    private let declared = OnceValue<GitConfig>()

    /// `path` with a slash, unless it is empty.
    var prefix: PathBytes { path.isEmpty ? [] : path + [GoPath.slash] }
}

/// A submodule is read from its checkout if that has the commit, and from the cache of remotes otherwise. Both hold the
/// same objects, so no digest depends on what is checked out.
final class Submodules: SubmoduleTrees {
    /// Submodules of one commit that a build may open; each keeps a git process.
    private static let countMax = 1_000

    private struct State {
        /// By `TreeFile.source`.
        var sources: [TreeSource]
        /// Failures are kept, so that a silent remote is waited for once.
        var opened: [PathBytes: Result<FileTree, FileTreeError>] = [:]
    }

    private let repository: Repository
    private let state: Mutex<State>
    /// Held during a fetch, which readers of `state` must not wait for.
    private let opening = Mutex(())

    init(of tree: FileTree, in repository: Repository) {
        self.repository = repository
        state = Mutex(State(sources: [TreeSource(path: [], objects: repository.objects, tree: tree)]))
    }

    var sources: [TreeSource] { state.withLock(\.sources) }

    subscript(source: Int) -> TreeSource { state.withLock { $0.sources[source] } }

    func isOpen(_ path: PathBytes) -> Bool { (try? known(path)?.get()) != nil }

    /// Whether `git submodule update` would leave the submodule at `path` empty. The submodules around it must be open.
    func isLeftEmpty(_ path: PathBytes) -> Bool {
        guard let parent = sources.filter({ path.starts(with: $0.prefix) }).max(by: { $0.path.count < $1.path.count }),
            let (name, declared) = try? parent.declaration(of: PathBytes(path.dropFirst(parent.prefix.count)))
        else { return false }
        return declared["submodule.\(name).update"] == "none"
    }

    private func known(_ path: PathBytes) -> Result<FileTree, FileTreeError>? { state.withLock { $0.opened[path] } }

    func tree(at path: PathBytes, commit: ObjectID, parent: Int) throws(FileTreeError) -> FileTree {
        let result = known(path) ?? opening.withLock { _ in known(path) ?? open(path, commit, in: self[parent]) }
        return try result.get()
    }

    private func open(_ path: PathBytes, _ commit: ObjectID, in parent: TreeSource) -> Result<FileTree, FileTreeError> {
        let source = Result { try read(path, commit, in: parent) }.mapError {
            $0 as? FileTreeError ?? .submoduleUnavailable(path: GoPath.text(path), reason: "\($0)")
        }
        return state.withLock { state in
            if case .success(let source) = source { state.sources.append(source) }
            state.opened[path] = source.map(\.tree)
            return source.map(\.tree)
        }
    }

    private func read(_ path: PathBytes, _ id: ObjectID, in parent: TreeSource) throws -> TreeSource {
        let sources = sources
        guard sources.count <= Self.countMax else { throw GitError.tooManySubmodules(limit: Self.countMax) }
        guard path.count(where: { $0 == GoPath.slash }) < FileTree.depthMax else {
            throw FileTreeError.tooDeep(path: GoPath.text(path), limit: FileTree.depthMax)
        }
        let (objects, commit) = try checkedOut(path, id) ?? fetched(path, id, in: parent)
        var tree = try objects.tree(commit.tree)
        guard sources.reduce(tree.fileCount, { $0 + $1.tree.fileCount }) <= FileTree.filesMax else {
            throw FileTreeError.tooManyFiles(limit: FileTree.filesMax)
        }
        tree.source = sources.count
        return TreeSource(path: path, objects: objects, tree: tree)
    }

    private func checkedOut(_ path: PathBytes, _ id: ObjectID) -> (ObjectReader, Commit)? {
        guard let directory = repository.checkout(ofSubmodule: path) else { return nil }
        let objects = ObjectReader(repository.git, repository: directory)
        return (try? objects.commit(id)).map { (objects, $0) }
    }

    private func fetched(_ path: PathBytes, _ id: ObjectID, in parent: TreeSource) throws -> (ObjectReader, Commit) {
        let url = try parent.url(ofSubmodule: PathBytes(path.dropFirst(parent.prefix.count)))
        let objects = try repository.remotes.objects(of: url, holding: id, credentials: repository.origin?.credentials)
        return (objects, try objects.commit(id))
    }
}

extension Repository {
    /// Nil where the submodule has no `.git`: git would answer for the repository around it.
    func checkout(ofSubmodule path: PathBytes) -> FilePath? {
        guard origin == nil, let status = try? DiskDirectory(workTree).status(path + "/.git".utf8), status.kind != .link
        else {
            return nil
        }
        return workTree.appending(GoPath.text(path))
    }
}

extension TreeSource {
    /// The name of the submodule at `path`, a path in this repository, and the `.gitmodules` that has it (gitmodules(5)).
    fileprivate func declaration(of path: PathBytes) throws -> (name: String, file: GitConfig) {
        let declared = try declared.value {
            guard let file = try tree.node(at: Array(".gitmodules".utf8)), file.kind.hasContent else {
                throw GitError.noSubmoduleURL
            }
            return try GitConfig(objects.git, in: objects.repository, ["--no-includes", "--blob", file.id.hex])
        }
        guard let name = declared.subsections(of: "submodule", where: "path", { $0 == GoPath.text(path) }).last else {
            throw GitError.noSubmoduleURL
        }
        return (name, declared)
    }

    /// What `git submodule update --init` would clone for `path`.
    fileprivate func url(ofSubmodule path: PathBytes) throws -> RemoteURL {
        let git = objects.git
        let directory = objects.repository
        let (name, declared) = try declaration(of: path)
        let own = try GitConfig(git, in: directory)
        guard let text = own["submodule.\(name).url"] ?? declared["submodule.\(name).url"], !text.isEmpty else {
            throw GitError.noSubmoduleURL
        }
        let url = RemoteURL(text)
        guard url.isRelative else { return url }
        let head = try git.ask(["symbolic-ref", "--quiet", "--short", "HEAD"], in: directory)
        let remote = own["branch.\(head.firstLine).remote"] ?? "origin"
        let here = RemoteURL(directory.string)
        let base = own["remote.\(remote).url"].map(RemoteURL.init) ?? here
        return try url.resolved(against: base.isRelative ? base.resolved(against: here) : base)
    }
}
