// A directory on disk as a `FileTree`, without git.
import Digests
import GoCompat
package import SystemPackage

/// The files as they were when the directory was walked. As in a commit, a file is executable or not, and a directory
/// exists only where it holds a file. No link is followed below the root.
package struct DirectoryTree: FileContents {
    /// `TreeFile.source` of its files.
    private static let source = -2

    package let tree: FileTree
    private let root: FilePath

    /// Hashes the files that `matcher` matches, except those that the hasher's index knows. Nothing else is opened, so it
    /// may be unreadable or a socket.
    package init(_ root: FilePath, matching matcher: any PathMatcher = AllPaths(), hasher: TreeHasher) throws {
        let top = try hasher.walk(try DiskFolder(root), .all, .paths, matching: matcher)
        var builder = FileTreeBuilder()
        let directory = try Self.add(top, to: &builder) ?? builder.reserve(Self.id(of: ContentDigest(of: []))).directory
        var tree = try builder.finish(root: directory)
        tree.source = Self.source
        (self.tree, self.root) = (tree, root)
    }

    /// Throws `changedWhileRead` before `sink` sees the end of a file whose bytes are not those that were hashed.
    package func read(_ files: [TreeFile], into sink: inout some FileSink) throws {
        let directory = try DiskFolder(root)
        var verifying = VerifyingSink(sink, files: files)
        defer { sink = verifying.sink }
        for (index, file) in files.enumerated() {
            try Task.checkCancellation()
            try directory.read(file.path, isLink: file.kind == .link, index: index, into: &verifying)
        }
    }

    /// SHA-256 of the content; nil for a file of another producer.
    static func digest(of file: TreeFile) -> ContentDigest? {
        file.source == source ? ContentDigest(words: ~file.id.words) : nil
    }

    /// The complement of the digest. The digest itself is the id of a blob in a SHA-256 repository when the file begins
    /// with git's object header, and caches that are keyed by id would then mix up the two.
    private static func id(of digest: ContentDigest) -> ObjectID { ObjectID(words: ~digest.words) }

    /// The directory's place in the tree; nil when it holds no file. The walk has bounded the depth.
    private static func add(_ walked: WalkedFolder, to builder: inout FileTreeBuilder) throws -> Int? {
        var entries: [FileTree.Entry] = []
        var object = TreeObject()
        for index in walked.ordered {
            let entry = walked.entry(Int(index))
            let (kind, id): (FileKind, ObjectID)
            var child: Int?
            switch entry.kind {
            case .folder:
                guard let directory = try add(walked.children[Int(entry.place)], to: &builder) else { continue }
                (kind, id, child) = (.directory, builder.id(of: directory), directory)
            case .link:
                (kind, id) = (.link, Self.id(of: ContentDigest(of: walked.targets[Int(entry.place)])))
            case .file:
                guard let digest = entry.digest, let identity = entry.identity else {
                    throw FileTreeError.changedWhileRead(path: GoPath.text(walked.path(of: entry)))
                }
                (kind, id) = (identity.isExecutable ? .executable : .file, Self.id(of: digest))
            }
            let name = walked.name(of: entry)
            object.add(name, kind: kind, id: id)
            entries.append(try builder.entry(name: name, kind: kind, id: id, directory: child))
        }
        guard let id = object.id(.sha256) else { return nil }
        let (directory, isNew) = builder.reserve(id)
        if isNew { builder.define(directory, entries: entries) }
        return directory
    }
}

/// A class, because `FileSink` is for copyable values and a hasher is not.
private final class VerifyingSink<Sink: FileSink>: FileSink {
    private(set) var sink: Sink
    private let files: [TreeFile]
    private var hasher = Hasher(.sha256)
    private var current = 0

    init(_ sink: Sink, files: [TreeFile]) { (self.sink, self.files) = (sink, files) }

    func begin(_ index: Int, byteCount: Int) throws {
        current = index
        hasher.restart()
        try sink.begin(index, byteCount: byteCount)
    }

    func take(_ bytes: RawSpan) throws {
        hasher.update(bytes)
        try sink.take(bytes)
    }

    func end() throws {
        guard ContentDigest(finishing: &hasher) == DirectoryTree.digest(of: files[current]) else {
            throw FileTreeError.changedWhileRead(path: GoPath.text(files[current].path))
        }
        try sink.end()
    }
}
