// A directory on disk as Docker sees a build context: with all mode bits, empty directories and fifos.
import Digests
import GoCompat
import Linux
import Synchronization
package import SystemPackage

/// No link is followed below the root, and nothing is opened that a matcher rejects.
package final class DirectoryFiles: DirectoryListing {
    package struct Entry: Sendable {
        package enum Kind: Sendable { case directory, file, link, fifo }

        package let path: PathBytes
        package let kind: Kind
        package let permissions: UInt32
        /// As `DiskStatus.modified`.
        package let modified: Int64
        /// Of a file's bytes or a link's target; that of no bytes for any other entry, and for a file that was not read.
        package var digest = DirectoryFiles.nothing
    }

    static let nothing = ContentDigest(of: [])

    private let root: FilePath
    private let hasher: TreeHasher
    private let onChange: @Sendable (String) -> Void
    /// Of the files that were hashed.
    private let byteCounts = Mutex<[ContentDigest: Int]>([:])

    /// - Parameter onChange: gets the path of each `changedWhileRead` before it is thrown.
    package init(_ root: FilePath, hasher: TreeHasher, onChange: @escaping @Sendable (String) -> Void = { _ in }) {
        self.root = root
        self.hasher = hasher
        self.onChange = onChange
    }

    /// Of the root itself, as `DiskStatus.modified`.
    package var modified: Int64 { (try? DiskDirectory(root).status([UInt8(ascii: ".")]))?.modified ?? 0 }

    /// What `matcher` matches, and all directories that it leads into, each before what it holds. A socket is an empty file,
    /// as in BuildKit. Throws `specialFile` at a device that is to be hashed.
    package func entries(matching matcher: any PathMatcher, isHashed: Bool) throws -> [Entry] {
        try notingChange {
            let top = try hasher.walk(try DiskDirectory(root), isHashed ? .all : .nothing, .paths, matching: matcher)
            var entries: [Entry] = []
            try add(top, from: try DiskDirectory(root), isHashed: isHashed, to: &entries)
            return entries
        }
    }

    /// Nil where no link is, or where the way leads through one.
    package func linkTarget(at path: PathBytes) throws -> PathBytes? {
        let directory = try DiskDirectory(root)
        do {
            return try directory.status(path)?.kind == .link ? directory.linkTarget(path) : nil
        } catch FileTreeError.throughLink { return nil }
    }

    /// A file's id is the digest of its `Entry`. It is read up to the size that it had then, so a log may grow. Throws
    /// `changedWhileRead` before `sink` sees the end of a file that has other bytes by now.
    package func read(_ files: [TreeFile], into sink: inout some FileSink) throws {
        let directory = try DiskDirectory(root)
        let byteCounts = byteCounts.withLock { $0 }
        var verifying = VerifyingSink(sink, files: files)
        defer { sink = verifying.sink }
        try notingChange {
            for (index, file) in files.enumerated() {
                try Task.checkCancellation()
                let digest = ContentDigest(words: file.id.words)
                do {
                    if file.kind == .link {
                        try directory.read(file.path, isLink: true, index: index, into: &verifying)
                        continue
                    }
                    let byteCount = byteCounts[digest] ?? 0
                    try verifying.begin(index, byteCount: byteCount)
                    // What has no bytes may be a fifo or a socket, which must not be opened.
                    if byteCount > 0 { try directory.readStart(of: file.path, byteCount: byteCount, verifying.take) }
                    try verifying.end()
                } catch let error as FileTreeError where Self.isOfReplacedFile(error) {
                    throw FileTreeError.changedWhileRead(path: GoPath.text(file.path))
                }
            }
        }
    }

    /// What opening or reading gives when the entry was removed, or is of another kind by now.
    private static func isOfReplacedFile(_ error: FileTreeError) -> Bool {
        switch error {
        case .throughLink: true
        case .system(_, _, let code): [.noSuchFileOrDirectory, .notDirectory, .isDirectory].contains(code)
        default: false
        }
    }

    private func notingChange<Value>(_ body: () throws -> Value) throws -> Value {
        do { return try body() } catch FileTreeError.changedWhileRead(let path) {
            onChange(path)
            throw FileTreeError.changedWhileRead(path: path)
        }
    }

    /// The walk has bounded the depth.
    private func add(
        _ walked: WalkedDirectory, from directory: borrowing DiskDirectory, isHashed: Bool, to entries: inout [Entry]
    ) throws {
        for index in walked.ordered {
            let found = walked.entry(Int(index))
            let path = walked.path(of: found)
            switch found.kind {
            case .folder:
                let child = walked.children[Int(found.place)]
                entries.append(try entry(.directory, at: path, child.status))
                try add(child, from: directory, isHashed: isHashed, to: &entries)
            case .link:
                var link = try entry(.link, at: path, try directory.status(path))
                link.digest = ContentDigest(of: walked.targets[Int(found.place)])
                entries.append(link)
            case .file:
                guard let identity = found.identity, found.digest != nil || !isHashed else { throw changed(path) }
                if let digest = found.digest { byteCounts.withLock { $0[digest] = Int(identity.byteCount) } }
                entries.append(
                    Entry(
                        path: path, kind: .file, permissions: identity.mode & 0o7777,
                        modified: identity.modifiedSeconds, digest: found.digest ?? Self.nothing))
            }
        }
        for name in walked.specialFiles.sorted(by: { $0.lexicographicallyPrecedes($1) }) {
            let path = walked.path.isEmpty ? name : walked.path + [GoPath.slash] + name
            let status = try directory.status(path)
            guard case .special(let kind)? = status?.kind else { throw changed(path) }
            let isFifo = status?.kind == DiskStatus.Kind(.fifo)
            guard isFifo || status?.kind == DiskStatus.Kind(.socket) || !isHashed else {
                throw FileTreeError.specialFile(path: root.string + "/" + GoPath.text(path), kind: kind)
            }
            entries.append(try entry(isFifo ? .fifo : .file, at: path, status))
        }
    }

    private func entry(_ kind: Entry.Kind, at path: PathBytes, _ status: DiskStatus?) throws -> Entry {
        guard let status else { throw changed(path) }
        return Entry(path: path, kind: kind, permissions: status.permissions, modified: status.modified)
    }

    private func changed(_ path: PathBytes) -> FileTreeError {
        .changedWhileRead(path: root.string + "/" + GoPath.text(path))
    }
}

/// A class, because `FileSink` is for copyable values and a hasher is not.
private final class VerifyingSink<Sink: FileSink>: FileSink {
    private(set) var sink: Sink
    private let files: [TreeFile]
    private var hasher = Hasher(.sha256)
    private var current = 0

    init(_ sink: Sink, files: [TreeFile]) {
        self.sink = sink
        self.files = files
    }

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
        guard ContentDigest(finishing: &hasher).words == files[current].id.words else {
            throw FileTreeError.changedWhileRead(path: GoPath.text(files[current].path))
        }
        try sink.end()
    }
}
