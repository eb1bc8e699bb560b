// Reads the entries of one open folder, many with each system call, without a stat for any whose kind is told.
import Glibc
import GoCompat
import Linux
import SystemPackage

struct DirectoryEntries {
    private(set) var names: [UInt8] = []
    private(set) var entries: [WalkedEntry] = []
    private(set) var folders: [PathBytes] = []
    private(set) var targets: [PathBytes] = []
    /// Sockets, fifos and devices that the filter accepts.
    private(set) var specialFiles: [PathBytes] = []
    private let handle: Handle
    /// The folder's path, for messages.
    private let path: String
    private let filter: Filter?
    /// Gets the name of each folder that the filter accepts.
    var skipsFolder: ((PathBytes) -> Bool)?

    /// Whether an entry is listed.
    typealias Filter = (_ name: PathBytes, _ isDirectory: Bool) -> Bool

    /// Bytes asked of the kernel at once.
    static let bufferBytes = 64 * 1_024

    init(of handle: Handle, path: String, filter: Filter? = nil) {
        self.handle = handle
        self.path = path
        self.filter = filter
    }

    /// Throws `specialFile` at a socket, fifo or device, unless there is a filter.
    mutating func read(_ reader: DirectoryReader) throws(FileTreeError) {
        while true {
            let next: [DirectoryEntry]?
            do { next = try reader.next(in: handle) } catch { throw failure("listing", [], error.code) }
            guard let next else { return }
            for entry in next { try add(entry.name, entry.inode, kind: entry.kind) }
            guard entries.count <= FileTree.filesMax else { throw .tooManyFiles(limit: FileTree.filesMax) }
        }
    }

    /// Without `kind` it is looked up.
    mutating func add(_ name: PathBytes, _ inode: UInt64, kind: FileStatus.Kind?) throws(FileTreeError) {
        guard let found = try self.kind(kind, name) else { return }
        let nameStart = names.count
        names += name
        names.append(0)
        var place = 0
        switch found {
        case .file: break
        case .folder:
            place = folders.count
            folders.append(name)
        case .link:
            place = targets.count
            targets.append(try target(of: name))
        }
        guard names.count <= TreeWalk.nameBytesMax else { throw .tooManyNames(bytesMax: TreeWalk.nameBytesMax) }
        entries.append(
            WalkedEntry(
                nameStart: UInt32(nameStart), nameCount: UInt32(name.count), kind: found, place: UInt32(place),
                inode: inode)
        )
    }

    /// Nil for an entry that the filter rejects, and for one of `specialFiles`.
    private mutating func kind(_ told: FileStatus.Kind?, _ name: PathBytes) throws(FileTreeError) -> WalkedEntry.Kind? {
        var kind = told
        if kind == nil {
            do { kind = try Kernel.status(FileName(bytes: name), at: handle)?.kind } catch {
                throw failure("looking up", name, error.code)
            }
        }
        guard let kind else { throw failure("looking up", name, ENOENT) }
        if let filter, !filter(name, kind == .directory) { return nil }
        switch DiskStatus.Kind(kind) {
        case .file: return .file
        case .directory: return skipsFolder?(name) == true ? nil : .folder
        case .link: return .link
        case .special(let kind):
            guard filter != nil else { throw .specialFile(path: full(name), kind: kind) }
            specialFiles.append(name)
            return nil
        }
    }

    private func target(of name: PathBytes) throws(FileTreeError) -> PathBytes {
        do { return try Kernel.linkTarget(FileName(bytes: name), at: handle) } catch {
            throw failure("reading the link", name, error.code)
        }
    }

    private func full(_ name: some Collection<UInt8>) -> String { name.isEmpty ? path : path + "/" + GoPath.text(name) }

    private func failure(_ operation: String, _ name: some Collection<UInt8>, _ code: Int32) -> FileTreeError {
        if code == ENOENT { return .changedWhileRead(path: full(name)) }
        return DiskDirectory.failure(operation, full(name), Errno(rawValue: code))
    }
}
