// Files of any commit as the context of a step.
package import BlobStore
package import Digests
import Fetching
package import FileTrees
package import Git
import GoCompat
package import Stages
import Synchronization
package import SystemPackage

/// Calls that give a context block.
package final class GitContexts: Sendable {
    private let makers = Mutex<[BlobDigest: @Sendable () throws -> GitContext]>([:])

    package init() {}

    /// The key of a context. Its files are listed at each use, so that the lists of many images take no memory.
    ///
    /// - Parameter id: equal only for equal contexts.
    @discardableResult
    package func register(_ id: BlobDigest, _ make: @escaping @Sendable () throws -> GitContext) -> ContextKey {
        makers.withLock { $0[id] = make }
        return .git(id)
    }

    package func context(_ id: BlobDigest) throws -> GitContext {
        guard let make = makers.withLock({ $0[id] }) else {
            throw BuildingError("the git files \(id) are not known to this build")
        }
        return try make()
    }
}

/// A class, because Swift 6.3 miscompiles `GitContexts.context` for a large value (Testing.md#the-release-binary).
package final class GitContext: Sendable {
    /// As a checkout brings them, by their paths in the repository.
    package let files: [TreeFile]
    /// The path of each in the context.
    package let paths: [PathBytes]
    package let contents: CommitFiles
    /// Files on this disk that belong to it, after those of the commit: the `.git` of ADD --keep-git-dir.
    package let generated: AddedFiles?
    /// The places of submodules that were left out, sorted.
    let emptyDirectories: [PathBytes]
    private let workTree: FilePath?
    private let time: Int64?

    /// - Parameters:
    ///   - workTree: a checkout of the commit, whose times the files get.
    ///   - time: of all entries where there is no `workTree`, in Unix seconds; nil for the present.
    package init(
        _ files: [TreeFile], at paths: [PathBytes], of commit: CommitFiles, workTree: FilePath? = nil,
        generated: AddedFiles? = nil, emptyDirectories: [PathBytes] = [], time: Int64? = nil
    ) throws {
        self.emptyDirectories = emptyDirectories.sorted { $0.lexicographicallyPrecedes($1) }
        self.time = time
        self.generated = generated
        self.files = try commit.checkedOut(files)
        self.paths = paths
        contents = commit
        self.workTree = workTree
    }

    /// The time of entries that have none of their own.
    var modified: Int64 { time ?? CheckoutTimes.now }

    /// Unix seconds of each file, and of the directories that hold them: that of the newest file below.
    package func times() -> (files: [Int64], directories: [PathBytes: Int64]) {
        let times =
            workTree.map { CheckoutTimes(workTree: $0).times(of: files.map(\.path)) }
            ?? Array(repeating: modified, count: files.count)
        var directories: [PathBytes: Int64] = [:]
        func raise(above path: PathBytes, to time: Int64) {
            var directory = path
            while !directory.isEmpty {
                directory.removeSubrange((directory.lastIndex(of: GoPath.slash) ?? 0)...)
                guard time > directories[directory] ?? .min else { break }
                directories[directory] = time
            }
        }
        for (path, time) in zip(paths, times) { raise(above: path, to: time) }
        for path in emptyDirectories { raise(above: path + [GoPath.slash], to: modified) }
        return (times, directories)
    }

    package func tree() throws -> WritableTree { tree(with: try generated?.files() ?? []) }

    func snapshot(_ hashes: BlobHashes) throws -> ContextSnapshot {
        let added = try generated?.files() ?? []
        return ContextSnapshot(tree(with: added), of: files, from: contents, hashes: hashes, added: (added, generated))
    }

    private func tree(with added: [AddedFiles.File]) -> WritableTree {
        var times = times()
        if let time { for path in GoPath.ancestors(of: added.map(\.path)) { times.directories[path] = time } }
        return WritableTree(
            files, at: paths, from: contents, added: (added, generated), emptyDirectories: emptyDirectories,
            times: (times.files + added.map { _ in modified }, times.directories))
    }
}
