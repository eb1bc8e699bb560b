// The files of a commit that `add`, `includePaths` and `excludePaths` select, their checksums and their changes.
import Digests
import FileTrees
import Git
import GoCompat
import Projects
import Stages
import StapelStages
import Tasks

/// Calls block.
final class MappedSelection: Sendable {
    /// `add`, from the repository's root.
    let scope: PathBytes
    let isFile: Bool
    let isEmpty: Bool
    private let matcher: BasePath
    private let commit: CommitFiles
    private let commitChanges: CommitChanges
    private let mapping: FileMapping
    private let results: StoredTexts?
    /// werf's checksum, empty when nothing matches, and the hash of paths, modes and contents.
    private let checksums = Memo<[UInt8], (werf: String, exact: BlobDigest)>()
    private let changesSince = Memo<ObjectID, [FileChange]>()

    init(_ mapping: FileMapping, in commit: CommitFiles, changes: CommitChanges, results: StoredTexts?) throws {
        self.commit = commit
        commitChanges = changes
        self.mapping = mapping
        self.results = results
        scope = GoPath.formatted(Array(mapping.add.utf8.drop { $0 == GoPath.slash }))
        matcher = BasePath(
            scope, try AllOf(includes: mapping.includePaths, excludes: mapping.excludePaths))
        isFile = try commit.tree.node(at: scope)?.kind.hasContent ?? false
        isEmpty = try !commit.tree.hasFile(scope: scope, matcher: matcher)
    }

    func checkCommitted(_ changes: [WorkTreeChange]) throws {
        // For a path beside its base, `BasePath` may want to go through.
        let found = changes.filter { change in
            (change.path == scope || GoPath.isStrictlyInside(change.path, base: scope)
                || GoPath.isStrictlyInside(scope, base: change.path)) && change.isMatched(by: matcher)
        }
        if !found.isEmpty { throw GitError.uncommitted(found.map { GoPath.text($0.path) }) }
    }

    func files() throws -> [TreeFile] { try commit.tree.files(scope: scope, matcher: matcher) }

    func hasLFSFiles() throws -> Bool {
        try commit.tree.openSubmodules(scope: scope, matcher: matcher)
        return try commit.conversions(below: scope).lfsPaths.contains { path in
            (path == scope || GoPath.isStrictlyInside(path, base: scope)) && matcher.isMatched(path)
        }
    }

    func changes(since earlier: ObjectID) throws -> [FileChange] {
        if earlier == commit.commit.id { return [] }
        return try changesSince.value(for: earlier) {
            try commitChanges.changes(since: earlier, scope: scope, matcher: matcher)
        }
    }

    /// It lists every file, so the result is kept under the id of the tree.
    func anchorChecksum() throws -> String {
        var hasher = InputHasher("anchor checksum 1")
        let root = try commit.tree.node(at: scope)
        hasher.add([root?.id.hex ?? "", String(root?.kind.rawValue ?? 0), mapping.add])
        hasher.add(mapping.includePaths)
        hasher.add(mapping.excludePaths)
        let key = hasher.finish()
        if let known = results?.text(for: key) { return known }
        let checksum = try TreeChecksum.lsTree(commit.tree, scope: scope, matcher: matcher, entries: .namedFiles)
        results?.set(checksum, for: key)
        return checksum
    }

    // MARK: stageDependencies

    func checksum(ofDependencies patterns: [String]) throws -> DependencyChecksum {
        var werf = Hasher(.sha256)
        var exact = InputHasher("stageDependencies")
        var unmatched: [String] = []
        for pattern in patterns {
            let checksum = try checksums.value(for: Array(pattern.utf8)) { try storedChecksum(of: pattern) }
            if checksum.werf.isEmpty { unmatched.append(pattern) }
            werf.update(checksum.werf)
            exact.add(checksum.exact)
        }
        let item = patterns.isEmpty ? "" : Hexadecimal.text(werf.finish())
        return DependencyChecksum(werf: item, exact: exact.finish(), unmatched: unmatched)
    }

    /// Matching visits every file below `add`, so the result is kept under the id of that tree.
    private func storedChecksum(of pattern: String) throws -> (werf: String, exact: BlobDigest) {
        let matcher = AllOf([matcher, BasePath(scope, try IncludeGlobs([pattern]))])
        guard let results, let root = try commit.tree.node(at: scope), root.kind == .directory else {
            return try checksum(matcher)
        }
        var hasher = InputHasher("stageDependencies checksum 1")
        hasher.add([root.id.hex, mapping.add, pattern])
        hasher.add(mapping.includePaths)
        hasher.add(mapping.excludePaths)
        for end in [0] + scope.indices.filter({ scope[$0] == GoPath.slash }).map({ $0 + 1 }) {
            hasher.add(try commit.tree.node(at: PathBytes(scope[..<end]) + ".gitattributes".utf8)?.id.hex ?? "")
        }
        let key = hasher.finish()
        if let words = results.text(for: key)?.split(separator: " "), let first = words.first,
            let exact = BlobDigest(hex: String(first))
        {
            return (words.dropFirst().joined(), exact)
        }
        let found = try checksum(matcher)
        // What git's filters make of a file depends on this host's configuration, which is not in the key.
        if try !commit.mayFilter(commit.tree.files(scope: scope, matcher: matcher)) {
            results.set("\(found.exact.hex) \(found.werf)", for: key)
        }
        return found
    }

    private func checksum(_ matcher: AllOf) throws -> (werf: String, exact: BlobDigest) {
        let werf = try TreeChecksum.lsTree(commit.tree, scope: scope, matcher: matcher)
        // The attributes of a submodule that is taken whole decide what its files become.
        try commit.tree.openSubmodules(scope: scope, matcher: matcher)
        let conversions = try commit.conversions(below: scope)
        let id = try commit.tree.filteredID(at: scope) { path, node in
            if node.kind.hasContent {
                guard matcher.isMatched(path) else { return .drop }
                return conversions.id(of: node.id, at: path).map { .replace($0) } ?? .keep
            }
            if matcher.shouldGoThrough(path) { return .enter }
            guard matcher.isMatched(path) else { return .drop }
            return conversions.hasAny(below: path) ? .enter : .keep
        }
        var exact = InputHasher("pattern")
        exact.add(bytes: id?.bytes ?? [])
        exact.add(try commit.tree.node(at: scope)?.kind == .executable)
        return (werf, exact.finish())
    }
}
