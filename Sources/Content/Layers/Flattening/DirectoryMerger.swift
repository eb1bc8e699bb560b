// Writes a merged tree into a directory of the user's, and nowhere else.
import Glibc
import Linux
import SystemPackage

// Safety: pieces of a file are written within the call that gives them.

/// Every call takes one name in an open directory and follows no symbolic link. A file that is there is never opened: it
/// may have other names outside. The new one is written under a draft's name and renamed over it.
struct DirectoryMerger {
    private let root: Directory
    private let spool: ContentSpool
    private let time: FileTime?
    private let checkpoint: Checkpoint
    private let draft = Array(".weft-\(String(UInt64.random(in: .min ... .max), radix: 16)).new".utf8)

    init(into root: Directory, from spool: ContentSpool, time: FileTime?, checkpoint: @escaping Checkpoint) {
        self.root = root
        self.spool = spool
        self.time = time
        self.checkpoint = checkpoint
    }

    /// Gives the count of devices, which are left out. The mode of the top stays.
    func write(_ tree: MergedTree) throws -> Int {
        let cursor = TreeCursor(at: root)
        var deviceCount = 0
        try tree.walk { path, visit in
            try checkpoint()
            let name = path[path.count - 1]
            switch visit {
            case .enter:
                try prepareDirectory(name, in: cursor.current)
                try cursor.descend(name)
            case .leave: try cursor.ascend()
            case .file(let inode, let first):
                switch inode.entry.kind {
                case .character, .block: deviceCount += 1
                default: try place(inode, linkedTo: first, as: name, in: cursor.current)
                }
            }
        }
        // Only now: a hard link may need a way through a directory that its own mode closes.
        try tree.walk { path, visit in
            switch visit {
            case .enter: try cursor.descend(path[path.count - 1])
            case .file: break
            case .leave(let inode):
                let directory = try cursor.current.file()
                try cursor.ascend()
                try finish(directory, as: inode.entry)
            }
        }
        return deviceCount
    }

    /// Leaves a directory at `name` that its owner may write to.
    private func prepareDirectory(_ name: [UInt8], in parent: Directory) throws {
        guard let status = try parent.status(of: name), status.kind == .directory else {
            if try parent.status(of: name) != nil { try parent.remove(name) }
            try parent.makeDirectory(name)
            return
        }
        guard status.permissions & 0o700 != 0o700 else { return }
        do {
            // chmod by name would follow a link that has taken the directory's place.
            let flags = Kernel.pathOnly | O_DIRECTORY | O_NOFOLLOW
            let held = try Kernel.open(FileName(bytes: name), at: parent.handle, flags: flags)
            defer { withExtendedLifetime(held) {} }
            try Kernel.changeMode(Kernel.procLink(of: held), status.permissions | 0o700)
        } catch { throw parent.failure("change the mode of", name, error) }
    }

    private func place(
        _ inode: MergedTree.Inode, linkedTo first: [[UInt8]]?, as name: [UInt8], in parent: Directory
    ) throws {
        do {
            if let first {
                let holder = try first.dropLast().reduce(root) { try $0.child($1) }
                try parent.makeHardLink(draft, to: first[first.count - 1], in: holder)
            } else {
                try makeDraft(of: inode, in: parent)
            }
            try renameDraft(to: name, in: parent)
        } catch {
            try? parent.remove(draft)
            guard case LayerError.system(let action, _, let code) = error else { throw error }
            throw LayerError.system(action: action, path: parent.text(name), code: code)
        }
    }

    private func makeDraft(of inode: MergedTree.Inode, in parent: Directory) throws {
        switch inode.entry.kind {
        case .symbolicLink(let target):
            try parent.makeSymbolicLink(draft, to: target)
            do {
                let modified = time ?? inode.entry.modified
                try Kernel.setTimes(FileName(bytes: draft), at: parent.handle, accessed: nil, modified: modified)
            } catch { throw parent.failure("change the time of", draft, error) }
        case .fifo:
            try parent.makeNode(draft, .fifo, permissions: 0o600, device: DeviceNumber(major: 0, minor: 0))
            try finish(parent.openFile(draft), as: inode.entry)
        default:
            let file = try parent.makeFile(draft)
            try unsafe spool.forEachPiece(at: inode.offset, size: inode.entry.size) { piece, offset in
                try checkpoint()
                try unsafe file.write(piece, at: offset)
            }
            try finish(file, as: inode.entry)
        }
    }

    /// A directory gives way only if it is empty: it may hold the user's own files.
    private func renameDraft(to name: [UInt8], in parent: Directory) throws {
        let isDirectory = try parent.status(of: name)?.kind == .directory
        do {
            if isDirectory { try Kernel.remove(FileName(bytes: name), at: parent.handle, directory: true) }
            try Kernel.rename(FileName(bytes: draft), to: FileName(bytes: name), at: parent.handle)
        } catch {
            guard error.reason == .directoryNotEmpty else { throw parent.failure("replace", name, error) }
            throw DirectoryInTheWay(path: parent.text(name))
        }
    }

    private func finish(_ file: OpenFile, as entry: TarEntry) throws(LayerError) {
        guard fchmod(file.descriptor, mode_t(entry.permissions)) == 0 else { throw file.failure("change the mode of") }
        try file.setModified(time ?? entry.modified)
    }
}

struct DirectoryInTheWay: Error, CustomStringConvertible {
    let path: String

    var description: String {
        "cannot write \(path): the image has a file there, and the destination a directory that is not empty; "
            + "remove it, or choose another destination"
    }
}
