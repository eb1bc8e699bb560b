// One repository at the commit that is built, with what all its mappings share.
import Digests
import Fetching
import FileTrees
import Git
import Projects
import Stages
import SystemPackage
import Tasks

final class MappedCommit: Sendable {
    let files: CommitFiles
    let commit: MappingCommit
    /// Where its files are checked out; nil for a remote.
    let workTree: FilePath?
    let history: CommitHistory
    let changes: CommitChanges
    let diffs: FileDiffs
    private let isShallow: Bool
    private let results: StoredTexts?
    private let selections = Memo<[[[UInt8]]], MappedSelection>()
    private let merges = Memo<MappingCommit, ObjectID?>()

    init(
        _ files: CommitFiles, as commit: MappingCommit, in repository: Repository, workTree: FilePath?,
        results: StoredTexts?
    ) {
        self.files = files
        self.commit = commit
        self.workTree = workTree
        isShallow = repository.isShallow
        self.results = results
        history = CommitHistory(of: ObjectID(commit.historyID) ?? files.commit.id, in: repository)
        changes = CommitChanges(to: files, in: repository)
        diffs = FileDiffs(of: changes)
    }

    /// Mappings that take the same files get the same object, wherever they put them.
    func selection(_ mapping: FileMapping) throws -> MappedSelection {
        // As bytes: strings are equal across Unicode forms.
        let key = [[mapping.add], mapping.includePaths, mapping.excludePaths].map { $0.map { Array($0.utf8) } }
        return try selections.value(for: key) {
            try MappedSelection(mapping, in: files, changes: changes, results: results)
        }
    }

    /// An answer may take a walk through the whole history, and never changes unless that is cut off.
    func hasAncestor(_ other: ObjectID) throws -> Bool {
        guard let results, !isShallow else { return try history.contains(other) }
        guard history.exists(other) else { return false }
        let key = BlobDigest(of: Array("is ancestor 1 \(other.hex) \(commit.historyID)".utf8))
        if let known = results.text(for: key).flatMap({ Bool($0) }) { return known }
        let answer = try history.contains(other)
        results.set(String(answer), for: key)
        return answer
    }

    /// A commit with the files that a stage got from `recorded`; nil when there is none. A virtual merge that is not in
    /// this clone is made again, and counts only if that gives the tree that the stage recorded.
    func find(_ recorded: MappingCommit) throws -> ObjectID? {
        guard let id = ObjectID(recorded.id) else { return nil }
        guard let merge = recorded.merge, id != files.commit.id else { return id }
        return try merges.value(for: recorded) {
            if history.exists(id) { return id }
            guard let from = ObjectID(merge.from), let into = ObjectID(merge.into),
                let tree = merge.tree.flatMap({ ObjectID($0) })
            else { return nil }
            return try history.merge(from, into: into, expecting: tree)
        }
    }
}
