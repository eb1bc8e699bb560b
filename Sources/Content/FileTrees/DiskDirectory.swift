// A folder on disk, held open: everything below is reached relative to it, so that nothing outside is ever touched.
import Glibc
import GoCompat
import Linux
package import SystemPackage

// Safety: a piece of a file is handed on as a span of the array that holds it.

/// What lstat(2) says of an entry, as far as trees need it.
package struct DiskStatus: Sendable {
    package enum Kind: Sendable, Equatable {
        case directory, file, link
        /// A socket, fifo or device, by its name for messages.
        case special(String)
    }

    package let kind: Kind
    /// The lowest 12 bits of the mode.
    let permissions: UInt32
    package let byteCount: Int
    package let inode: UInt64
    /// Unix seconds of the last change of the contents, rounded up: what was made of them before it stays older.
    package let modified: Int64

    /// As git does: the owner's bit decides.
    package var isExecutable: Bool { permissions & S_IXUSR != 0 }
}

package struct DiskDirectory: ~Copyable, Sendable {
    private let handle: Handle
    /// For messages.
    package let path: String

    package init(_ path: FilePath) throws {
        let handle: Handle
        do throws(SystemError) { handle = try Kernel.open(FileName(path.string), flags: O_RDONLY | O_DIRECTORY) } catch
        {
            throw Self.failure("open", path.string, error.reason)
        }
        self.init(handle, path: path.string)
    }

    private init(_ handle: Handle, path: String) {
        self.handle = handle
        self.path = path
    }

    static func failure(_ operation: String, _ path: String, _ error: Errno) -> FileTreeError {
        error == .tooManySymbolicLinkLevels
            ? .throughLink(path: path) : .system(operation: operation, path: path, code: error)
    }

    private func failure(_ operation: String, _ name: PathBytes, _ error: SystemError) -> FileTreeError {
        Self.failure(operation, path + "/" + GoPath.text(name), error.reason)
    }

    /// No link is followed, neither at the end of the path nor on its way.
    private func open(_ path: PathBytes, _ flags: Int32) throws(SystemError) -> Handle {
        try Kernel.open(FileName(bytes: path), at: handle, flags: flags | O_NOFOLLOW, .beneath)
    }

    /// A folder below, however long its path; this one for the empty path.
    borrowing func handle(ofFolder path: PathBytes) throws(FileTreeError) -> Handle {
        guard path.count < Int(PATH_MAX) else {
            let cut = path.prefix(Int(PATH_MAX) - 1).lastIndex(of: GoPath.slash) ?? path.endIndex
            return try folder(PathBytes(path[..<cut])).handle(ofFolder: PathBytes(path[cut...].dropFirst()))
        }
        do { return try open(path.isEmpty ? [UInt8(ascii: ".")] : path, O_RDONLY | O_DIRECTORY) } catch {
            throw failure("opening the directory", path, error)
        }
    }

    /// Opens an entry that must itself be a folder, not a link to one.
    package borrowing func folder(_ name: PathBytes) throws(FileTreeError) -> DiskDirectory {
        do { return DiskDirectory(try open(name, O_RDONLY | O_DIRECTORY), path: path + "/" + GoPath.text(name)) } catch
        {
            throw failure("opening the directory", name, error)
        }
    }

    /// Opens a regular file for reading by a path of several elements.
    package borrowing func file(_ path: PathBytes) throws(FileTreeError) -> FileDescriptor {
        let flags = O_RDONLY | O_NONBLOCK | O_NOFOLLOW
        do { return try Kernel.openDescriptor(FileName(bytes: path), at: handle, flags: flags, .beneath) } catch {
            throw failure("opening the file", path, error)
        }
    }

    /// Nil when there is no such entry. `name` may have several elements; the last is not followed, and a link on the
    /// way is an error.
    package borrowing func status(_ name: PathBytes) throws(FileTreeError) -> DiskStatus? {
        do {
            if name.contains(GoPath.slash) { return DiskStatus(try Kernel.status(of: open(name, Kernel.pathOnly))) }
            return try Kernel.status(FileName(bytes: name), at: handle).map(DiskStatus.init)
        } catch {
            if error.code == ENOENT || error.code == ENOTDIR { return nil }
            throw failure("looking up", name, error)
        }
    }

    package borrowing func linkTarget(_ name: PathBytes) throws(FileTreeError) -> PathBytes {
        do { return try Kernel.linkTarget(.empty, at: open(name, Kernel.pathOnly)) } catch {
            throw failure("reading the link", name, error)
        }
    }

    /// Gives the file or link at `path` to `sink`.
    package borrowing func read(_ path: PathBytes, isLink: Bool, index: Int, into sink: inout some FileSink) throws {
        if isLink {
            let target = try linkTarget(path)
            try sink.begin(index, byteCount: target.count)
            try unsafe sink.take(target.span.bytes)
        } else {
            let name = GoPath.text(path)
            guard let status = try status(path) else { throw FileTreeError.changedWhileRead(path: name) }
            let open = try file(path)
            defer { try? open.close() }
            try sink.begin(index, byteCount: status.byteCount)
            try DiskFile.read(open, path: name, byteCount: status.byteCount) { try sink.take($0) }
        }
        try sink.end()
    }

    /// Names of all entries but `.` and `..`, unordered.
    package borrowing func names() throws(FileTreeError) -> [PathBytes] {
        let entries: [DirectoryEntry]
        do { entries = try Kernel.entries(in: handle, stoppingAfter: FileTree.filesMax) } catch {
            throw failure("listing", [], error)
        }
        guard entries.count <= FileTree.filesMax else { throw .tooManyFiles(limit: FileTree.filesMax) }
        return entries.map(\.name)
    }
}

extension DiskStatus.Kind {
    init(mode: mode_t) { self.init(FileStatus.Kind(mode: mode) ?? .character) }

    init(_ kind: FileStatus.Kind) {
        switch kind {
        case .directory: self = .directory
        case .regular: self = .file
        case .symbolicLink: self = .link
        case .socket: self = .special("socket")
        case .fifo: self = .special("fifo")
        case .block: self = .special("block device")
        case .character: self = .special("character device")
        }
    }
}

extension DiskStatus {
    init(_ status: FileStatus) {
        kind = Kind(status.kind)
        permissions = status.permissions
        byteCount = Int(status.size)
        inode = status.identity.inode
        modified = status.modified.seconds + (status.modified.nanoseconds > 0 ? 1 : 0)
    }
}
