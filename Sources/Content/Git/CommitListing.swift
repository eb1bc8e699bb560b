// Files of a commit as a build context with Docker's rules, without a checkout.

package import FileTrees
import GoCompat

/// Gives what `DirectoryFiles` gives for a checkout of the same files, so steps have the same keys.
package final class CommitListing: DirectoryListing {
    package let modified: Int64
    private let list: ListedTree
    private let files: [TreeFile]
    private let places: [PathBytes: Int]
    private let commit: CommitFiles
    private let hashes: BlobHashes

    /// Nil where only a checkout can tell the result: a filter makes a file, or a path occurs twice.
    ///
    /// - Parameters:
    ///   - paths: of `files`, in the context.
    ///   - directories: all that hold a file.
    ///   - modified: the time of every entry, in Unix seconds.
    package init?(
        _ files: [TreeFile], at paths: [PathBytes], in directories: some Collection<PathBytes>, of commit: CommitFiles,
        modified: Int64, hashes: BlobHashes
    ) throws {
        let places = Dictionary(zip(paths, paths.indices)) { first, _ in first }
        guard files.allSatisfy(\.isGitBlob), places.count == files.count, directories.allSatisfy({ places[$0] == nil })
        else { return nil }
        func node(_ path: PathBytes, _ kind: ListedTree.Node.Kind, _ mode: UInt32) -> ListedTree.Node {
            ListedTree.Node(path: path, kind: kind, permissions: mode, modifiedNanoseconds: modified * 1_000_000_000)
        }
        var targets = try commit.linkTargets(of: files.filter { $0.kind == .link })[...]
        var nodes = directories.filter { !$0.isEmpty }.map { node($0, .directory, 0o755) }
        for (place, file) in files.enumerated() {
            let kind: ListedTree.Node.Kind =
                file.kind == .link ? .link(target: targets.removeFirst()) : .file(id: place)
            nodes.append(node(paths[place], kind, file.kind == .executable ? 0o755 : 0o644))
        }
        list = ListedTree(nodes.sorted { ListedTree.precedes($0.path, $1.path) })
        self.files = files
        self.places = places
        self.commit = commit
        self.modified = modified
        self.hashes = hashes
    }

    /// Only blobs that this host has never hashed are read.
    package func entries(matching matcher: any PathMatcher, isHashed: Bool) throws -> [DirectoryFiles.Entry] {
        let nodes = list.nodes(matching: matcher)
        let hashed = nodes.compactMap { if isHashed, case .file(let place) = $0.kind { files[place] } else { nil } }
        var digests = try hashes.digests(of: hashed, from: commit).makeIterator()
        return try nodes.map { try $0.entry(isHashed: isHashed) { _ in digests.next() } }
    }

    package func linkTarget(at path: PathBytes) -> PathBytes? { list.linkTarget(at: path) }

    package func read(_ wanted: [TreeFile], into sink: inout some FileSink) throws {
        try commit.read(wanted.map { try file(at: $0.path) }, into: &sink)
    }

    private func file(at path: PathBytes) throws -> TreeFile {
        guard let place = places[path] else { throw GitError.notAFile(path: GoPath.text(path)) }
        return files[place]
    }

    /// As `GitProjectFiles.read` of a checkout.
    package func read(_ path: String) throws -> [UInt8]? {
        try resolve(GoPath.formatted(path.utf8)).map {
            try CommitView(files: commit, expected: ExpectedFiles()).bytes(at: file(at: $0.path).path)
        }
    }
}

extension CommitListing: LinkedTree {
    func entry(at path: PathBytes) -> ViewEntry {
        switch list.node(at: path)?.kind {
        case nil: .missing
        case .directory?: .directory
        case .link(let target)?: .link(target: target)
        default: .file
        }
    }

    func direct(_ path: PathBytes) -> ViewEntry? { nil }
}
