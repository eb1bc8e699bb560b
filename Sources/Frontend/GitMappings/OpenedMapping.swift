// One git mapping at the commit that is built: its archive and its patches, as paths in the image.
import BuildInputs
import Digests
import Fetching
import FileTrees
import Git
import GoCompat
import Linux
import Projects
import Stages
import StapelStages

struct OpenedMapping: MappedFiles {
    private let mapping: GitMapping
    private let selection: MappedSelection
    private let source: MappedCommit
    private let contexts: GitContexts
    private let threads: BlockingThreads
    /// The directory that holds `to`, and the name of `to` in it; empty for the root.
    private let parent: String
    private let name: PathBytes

    var commit: MappingCommit { source.commit }
    var isFile: Bool { selection.isFile }
    var sourceJSON: String { mapping.sourceJSON(at: source.files.commit) }

    init(
        _ mapping: GitMapping, _ selection: MappedSelection, in source: MappedCommit, contexts: GitContexts,
        threads: BlockingThreads
    ) throws {
        self.mapping = mapping
        self.selection = selection
        self.source = source
        self.contexts = contexts
        self.threads = threads
        let parts = mapping.files.to.utf8.split(separator: GoPath.slash).map { PathBytes($0) }
        parent = "/" + GoPath.text(GoPath.joined(parts.dropLast()))
        name = parts.last ?? []
        let add = mapping.files.add
        guard !selection.isEmpty else {
            let isThere = try source.files.tree.node(at: selection.scope) != nil
            throw BuildingError(
                "`add: \(add)` matches no files in commit \(source.commit.id.prefix(12)). "
                    + (isThere
                        ? "Check includePaths and excludePaths, which are relative to `add`."
                        : "Check the path, which begins at the repository's root and follows no symlink, and commit "
                            + "the files."))
        }
        guard !isFile || !name.isEmpty else {
            throw BuildingError("`add: \(add)` is a file, so `to` must be the path of that file in the image, not /.")
        }
    }

    func hasLFSFiles() async throws -> Bool {
        try await placed(mapping.location.description) { try await threads.run { try selection.hasLFSFiles() } }
    }

    func anchorChecksum() async throws -> String {
        try await placed(mapping.location.description) { try await threads.run { try selection.anchorChecksum() } }
    }

    func checksum(ofDependencies patterns: [String]) async throws -> DependencyChecksum {
        try await placed(mapping.location.description) {
            try await threads.run { try selection.checksum(ofDependencies: patterns) }
        }
    }

    func changedPaths(matching patterns: [String], since earlier: MappingCommit) async throws -> [String] {
        try await withChanges(since: earlier) { changes, _ in
            let matcher = BasePath(selection.scope, try IncludeGlobs(patterns))
            return changes.map(\.path).filter(matcher.isMatched).map { GoPath.text($0) }
        }
    }

    func fileIDs(matching patterns: [String]?) async throws -> [(path: [UInt8], id: [UInt8])] {
        try await threads.run {
            let matcher = try patterns.map { BasePath(selection.scope, try IncludeGlobs($0)) }
            return try selection.files().filter { matcher?.isMatched($0.path) ?? true }
                .map { (path: $0.path, id: $0.id.bytes + String($0.kind.rawValue).utf8) }
        }
    }

    func tree() async throws -> MappedTree {
        try await placed(mapping.location.description) {
            try await threads.run {
                let files = try selection.files().map { (imagePath(of: $0.path), MappedFile($0.kind.mapped)) }
                return MappedTree(at: imagePath(of: selection.scope), files: Dictionary(files) { first, _ in first })
            }
        }
    }

    func changes(since earlier: MappingCommit) async throws -> [MappedChange] {
        try await withChanges(since: earlier) { changes, _ in
            changes.map { change in
                MappedChange(
                    imagePath(of: change.path), old: change.old.map { MappedFile($0.kind.mapped, id: $0.id.bytes) },
                    new: change.new.map { MappedFile($0.kind.mapped) })
            }
        }
    }

    func archive() async throws -> GitFiles {
        var hasher = hasher("git archive", isInParent: isFile)
        hasher.add(source.commit.id)
        hasher.add(mapping.files.includePaths)
        hasher.add(mapping.files.excludePaths)
        let key = contexts.register(hasher.finish()) {
            let files = try selection.files()
            return try GitContext(
                files, at: files.map { target(of: $0.path, isInParent: isFile) }, of: source.files,
                workTree: source.workTree)
        }
        return files(key, isInParent: isFile)
    }

    func patch(since earlier: MappingCommit) async throws -> GitPatch? {
        try await withChanges(since: earlier) { changes, _ in changes.isEmpty ? nil : try patch(changes) }
    }

    func fullPatchSize(since earlier: MappingCommit) async throws -> Int {
        try await withChanges(since: earlier) { try text($0, since: $1, .fullSize).byteCount }
    }

    func patchText(since earlier: MappingCommit) async throws -> [UInt8] {
        try await withChanges(since: earlier) { try text($0, since: $1, .text).bytes }
    }

    private func withChanges<Value: Sendable>(
        since earlier: MappingCommit, _ body: @Sendable ([FileChange], ObjectID) throws -> Value
    ) async throws -> Value {
        if earlier.id == commit.id { return try body([], source.files.commit.id) }
        let id: ObjectID
        let changes: [FileChange]
        do {
            (id, changes) = try await threads.run {
                guard let id = try source.find(earlier) else {
                    throw BuildingError("that commit is not in this repository.")
                }
                return (id, try selection.changes(since: id))
            }
        } catch {
            try Task.checkCancellation()
            throw UnreadableCommit(earlier, error)
        }
        return try await placed(mapping.location.description) { try await threads.run { try body(changes, id) } }
    }

    private func text(_ changes: [FileChange], since earlier: ObjectID, _ detail: FileDiffs.Detail) throws
        -> WerfPatchText
    {
        var text = WerfPatchText(add: selection.scope, fileName: isFile ? name : nil)
        if changes.isEmpty { return text }
        for (change, sections) in zip(changes, try source.diffs.sections(of: changes, since: earlier, detail)) {
            for section in sections { text.append(section, of: change.path) }
        }
        return text
    }

    private func patch(_ changes: [FileChange]) throws -> GitPatch {
        // Where `add` is a file or was one, `to` itself is written or removed.
        let isInParent = isFile || changes.contains { $0.path == selection.scope }
        let conversions = try source.files.conversions(below: selection.scope)
        var exact = hasher("git patch", isInParent: isInParent)
        for change in changes {
            exact.add(bytes: change.path)
            exact.add(change.new?.kind.rawValue ?? 0)
            exact.add(bytes: change.new.map { conversions.id(of: $0.id, at: change.path) ?? $0.id }?.bytes ?? [])
        }
        let written = changes.filter { $0.new != nil }.map(\.path)
        let key = contexts.register(exact.finish()) {
            let files = try written.compactMap { path in
                try source.files.tree.node(at: path).map {
                    TreeFile(path: path, kind: $0.kind, id: $0.id, source: $0.source)
                }
            }
            // No times of the work tree: `make` must find these files newer than what the stages below made of the old ones.
            return try GitContext(
                files, at: files.map { target(of: $0.path, isInParent: isInParent) }, of: source.files)
        }
        let removed = changes.filter { $0.new == nil }.map { target(of: $0.path, isInParent: isInParent) }
        var patch = files(written.isEmpty ? nil : key, isInParent: isInParent, removed: removed)
        patch.isPatch = true
        patch.edited = changes.filter { $0.old?.kind == $0.new?.kind }.map {
            target(of: $0.path, isInParent: isInParent)
        }
        return GitPatch(
            files: patch, exact: exact.finish(), paths: changes.map { GoPath.text($0.path) })
    }

    /// Begins with all that `target` depends on.
    private func hasher(_ kind: String, isInParent: Bool) -> InputHasher {
        var hasher = InputHasher(kind)
        hasher.add(bytes: selection.scope)
        hasher.add(bytes: isInParent ? name : [])
        return hasher
    }

    /// Where a file of the repository goes, from `to` or from its parent.
    private func target(of path: PathBytes, isInParent: Bool) -> PathBytes {
        let relative = GoPath.relative(path, to: selection.scope)
        guard isInParent, !name.isEmpty else { return relative }
        return relative.isEmpty ? name : name + [GoPath.slash] + relative
    }

    private func imagePath(of path: PathBytes) -> PathBytes {
        let top = PathBytes(mapping.files.to.utf8.dropFirst())
        let rest = target(of: path, isInParent: false)
        return top.isEmpty || rest.isEmpty ? top + rest : top + [GoPath.slash] + rest
    }

    private func files(_ context: ContextKey?, isInParent: Bool, removed: [PathBytes] = []) -> GitFiles {
        GitFiles(
            context: context, directory: isInParent ? parent : mapping.files.to, isSingleFile: isInParent,
            removed: removed.filter { !$0.isEmpty }, owner: mapping.files.owner, group: mapping.files.group)
    }
}

extension FileKind {
    /// Of a kind that has content.
    fileprivate var mapped: MappedFile.Kind { self == .executable ? .executable : self == .link ? .link : .plain }
}
