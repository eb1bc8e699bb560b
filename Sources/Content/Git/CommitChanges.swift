// The files of a commit that differ from those of earlier commits as a checkout brings them, submodules included.
package import FileTrees
import GoCompat
import Synchronization

/// A file or link that was added, changed or deleted. `old` equals `new` where only its checkout filters changed.
package struct FileChange: Sendable {
    package struct Version: Sendable {
        package let kind: FileKind
        package let id: ObjectID
        let origin: Origin
    }

    /// The repository or submodule that holds a version.
    struct Origin: Sendable {
        /// Its path with a slash; empty for the repository itself.
        let prefix: PathBytes
        let tree: ObjectID
        let objects: ObjectReader

        init(_ source: TreeSource) {
            prefix = source.prefix
            tree = source.tree.root.id
            objects = source.objects
        }

        init(tree: ObjectID, objects: ObjectReader) {
            prefix = []
            self.tree = tree
            self.objects = objects
        }
    }

    package let path: PathBytes
    package let old: Version?
    package let new: Version?

    package var isInSubmodule: Bool { !prefix.isEmpty }

    private var prefix: PathBytes { (new ?? old)?.origin.prefix ?? [] }

    /// Git orders a submodule as a file: `lib/x` of the submodule `lib` comes before `lib.go`.
    fileprivate var sortKey: PathBytes {
        var key = path
        if isInSubmodule { key[prefix.count - 1] = 0 }
        return key
    }
}

/// Calls block.
package final class CommitChanges: Sendable {
    /// Earlier commits whose whole trees are kept.
    private static let wholeTreesMax = 4

    private let repository: Repository
    private let head: CommitFiles
    private let diff: TreeDiff
    private let trees = Mutex<[ObjectID: ObjectID]>([:])
    private let converting = Mutex<[ObjectID: Bool]>([:])
    private let isHeadConverting = Mutex<Bool?>(nil)
    private let wholeTrees = Mutex<[CommitFiles]>([])

    /// - Parameter head: a commit of `repository`.
    package init(to head: CommitFiles, in repository: Repository) {
        self.repository = repository
        self.head = head
        diff = TreeDiff(repository.objects)
    }

    /// In git's order. The cost follows what differs, unless a submodule or a checkout filter does: then both commits are
    /// listed.
    package func changes(since earlier: ObjectID, scope: PathBytes, matcher: any PathMatcher) throws -> [FileChange] {
        let old = try tree(of: earlier)
        let outcome = try diff.compare(old, head.commit.tree, scope: scope, matcher: matcher)
        let changes =
            try outcome.hasSubmodule || mayChangeFilters(outcome.attributes)
            ? listedChanges(since: earlier, scope: scope, matcher: matcher) : changes(outcome, from: old)
        return changes.map { ($0.sortKey, $0) }.sorted { $0.0.lexicographicallyPrecedes($1.0) }.map(\.1)
    }

    /// All changes outside of submodules; nil when more than `limit` files and directories differ.
    func allChanges(since earlier: ObjectID, limit: Int) throws -> [FileChange]? {
        let old = try tree(of: earlier)
        do {
            return changes(try diff.compare(old, head.commit.tree, limit: limit), from: old)
        } catch FileTreeError.tooManyFiles { return nil }
    }

    private func changes(_ outcome: TreeDiff.Outcome, from tree: ObjectID) -> [FileChange] {
        let old = FileChange.Origin(tree: tree, objects: repository.objects)
        let new = FileChange.Origin(tree: head.commit.tree, objects: repository.objects)
        return outcome.files.map { file in
            FileChange(
                path: file.path, old: file.old.map { FileChange.Version(kind: $0.kind, id: $0.id, origin: old) },
                new: file.new.map { FileChange.Version(kind: $0.kind, id: $0.id, origin: new) })
        }
    }

    private func tree(of commit: ObjectID) throws -> ObjectID {
        if let known = trees.withLock({ $0[commit] }) { return known }
        let tree = try repository.commit(commit).tree
        trees.withLock { $0[commit] = tree }
        return tree
    }

    /// A file that names no filter itself may switch off that of another one, or use its macro.
    private func mayChangeFilters(_ changed: [ObjectID]) throws -> Bool {
        guard !changed.isEmpty else { return false }
        return try changed.contains(where: isConverting)
            || isHeadConverting.withLock { known in
                if let known { return known }
                let files = head.tree.nodes(named: ".gitattributes").filter(\.kind.hasContent).map(\.id)
                try repository.objects.partialClone.prefetch(files)
                known = try files.contains(where: isConverting)
                return known == true
            }
    }

    private func isConverting(_ attributes: ObjectID) throws -> Bool {
        if let known = converting.withLock({ $0[attributes] }) { return known }
        let isConverting = CheckoutFilters.isConverting(try repository.objects.blob(attributes))
        converting.withLock { $0[attributes] = isConverting }
        return isConverting
    }

    // MARK: Listing

    private func listedChanges(since earlier: ObjectID, scope: PathBytes, matcher: any PathMatcher) throws
        -> [FileChange]
    {
        var old = Dictionary(try Self.list(files(of: earlier), scope, matcher)) { first, _ in first }
        var changes: [FileChange] = []
        for (path, new) in try Self.list(head, scope, matcher) {
            let before = old.removeValue(forKey: path)
            guard before?.version.kind != new.version.kind || before?.checkedOut != new.checkedOut else { continue }
            changes.append(FileChange(path: path, old: before?.version, new: new.version))
        }
        return changes + old.map { FileChange(path: $0.key, old: $0.value.version, new: nil) }
    }

    private static func list(
        _ commit: CommitFiles, _ scope: PathBytes, _ matcher: any PathMatcher
    ) throws -> [(PathBytes, (version: FileChange.Version, checkedOut: ObjectID))] {
        let files = try commit.tree.files(scope: scope, matcher: matcher)
        let conversions = try commit.conversions(below: scope)
        let origins = commit.sources.sources.map(FileChange.Origin.init)
        return files.map { file in
            let version = FileChange.Version(kind: file.kind, id: file.id, origin: origins[file.source])
            return (file.path, (version, conversions.id(of: file.id, at: file.path) ?? file.id))
        }
    }

    private func files(of commit: ObjectID) throws -> CommitFiles {
        try wholeTrees.withLock { kept in
            if let known = kept.first(where: { $0.commit.id == commit }) { return known }
            let files = try repository.files(of: commit)
            kept = kept.suffix(Self.wholeTreesMax - 1) + [files]
            return files
        }
    }
}
