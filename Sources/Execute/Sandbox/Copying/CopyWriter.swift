// Writing one file, link, device or directory as COPY wants it.
import Glibc
import Linux

/// Makes things in the destination with the owner, mode and times that the request asks for.
struct CopyWriter {
    let root: RootDirectory
    let owner: FileOwner?
    let mode: FileModeChange?
    let checkpoint: () throws -> Void
    var origin = CopySource.Origin.context
    /// For files of an image, where there is no `owner`: each replaces one half of the source's.
    var userID: UInt32?
    var groupID: UInt32?
    var keepsHardLinks = true
    /// Where `root` is an upper directory that is not mounted: what lies below it.
    var lower: LowerLayers?
    /// The source is disposable, and `root` is no overlay.
    var movesFiles = false
    private(set) var hasMoved = false
    var summary = CopySummary()
    /// Where a file with several names was put first, by device and inode.
    var links: [FileStatus.Identity: (directory: FileName, name: FileName)] = [:]

    /// Directories that a destination needs and no source gives: the permissions of an octal `--chmod` hold for them too,
    /// as in BuildKit.
    private var plainMode: UInt32 { (mode?.octal ?? 0o755) & 0o777 }

    init(
        root: RootDirectory, owner: FileOwner?, mode: FileModeChange?,
        checkpoint: @escaping () throws -> Void
    ) {
        self.root = root
        self.owner = owner
        self.mode = mode
        self.checkpoint = checkpoint
    }

    private func owner(for status: FileStatus) -> FileOwner {
        if let owner { return owner }
        return switch origin {
        case .context: .root
        case .image: FileOwner(uid: userID ?? status.owner, gid: groupID ?? status.group)
        }
    }

    func setTimes(_ name: FileName, at: Handle, from status: FileStatus) throws(SystemError) {
        try Kernel.setTimes(name, at: at, accessed: status.accessed, modified: status.modified)
    }

    /// Makes the missing parts of a destination, as new as what goes there. `--chmod` says nothing about what an archive is
    /// unpacked into.
    mutating func makeMissing(
        _ location: inout RootDirectory.Location, modified: FileTime, butLast: Bool = false, forArchive: Bool = false
    ) throws {
        if let leaf = location.leaf { throw SystemError(call: "enter", path: leaf.text, code: ENOTDIR) }
        while location.missing.count > (butLast ? 1 : 0) {
            let name = location.missing.removeFirst()
            try location.makeDirectory(
                name, mode: forArchive ? 0o755 : plainMode, owner: owner, modified: modified)
            summary.directories += 1
        }
    }

    /// Takes over a source's directory: made or, where one exists, given the source's owner and mode. An existing one that
    /// is not selected gets the source's mode only, without `--chmod` (`createParentDirs` in BuildKit's fsutil).
    mutating func takeDirectory(
        _ name: FileName, in parent: Handle, at path: FileName, from source: CopyTarget.Origin
    ) throws -> Handle {
        if !source.isSelected { try lower?.copyUp(path, into: root, replacesFile: false) }
        let existing = try Kernel.status(name, at: parent)
        if let status = existing {
            guard status.kind == .directory else {
                throw SandboxError.request("cannot copy a directory onto \(path.text), which is not a directory")
            }
        } else {
            try lower?.requirePlainDirectoryOrNothing(at: path)
            try Kernel.makeDirectory(name, at: parent, mode: 0o700)
            summary.directories += 1
        }
        let directory = try Kernel.openDirectory(name, at: parent)
        if existing == nil || source.isSelected {
            try finish(directory, path: path, from: source.status, attributesOf: source.directory)
        } else {
            try Kernel.changeMode(of: directory, source.status.permissions, path.text)
        }
        return directory
    }

    /// Owner before mode, mode before attributes: each would undo what comes after it.
    func finish(_ made: Handle, path: FileName, from status: FileStatus, attributesOf source: Handle?) throws {
        try Kernel.chown("", at: made, owner(for: status))
        let bits = mode?.apply(to: status.permissions, isDirectory: status.kind == .directory) ?? status.permissions
        try Kernel.changeMode(of: made, bits, path.text)
        guard let source, case .image = origin else { return }
        guard lower != nil else { return FileAttributes.copy(from: source, to: made) }
        // A mounted overlay escapes or converts some.
        if !FileAttributes.names(source).isEmpty { throw NeedsOverlay() }
    }

    /// Copies anything but a directory to `name`, replacing what is there unless that is a directory.
    mutating func copy(
        _ source: FileName, in sourceDirectory: Handle, status: FileStatus, to name: FileName, in parent: Handle,
        at path: FileName
    ) throws {
        try clear(name, in: parent, at: path)
        switch status.kind {
        case .regular where movesFiles:
            try move(source, in: sourceDirectory, status: status, to: name, in: parent)
        case .regular:
            try copyFile(source, in: sourceDirectory, status: status, to: name, in: parent, at: path)
        case .symbolicLink:
            let target = try Kernel.readLink(source, at: sourceDirectory)
            try Kernel.makeSymbolicLink(name, at: parent, to: target)
            try Kernel.chown(name, at: parent, owner(for: status))
            try setTimes(name, at: parent, from: status)
        case .directory, .fifo, .socket, .character, .block:
            if lower != nil { throw NeedsOverlay() }
            try makeSpecial(name, in: parent, at: path, like: status)
        }
        summary.files += 1
    }

    /// Moves a directory with all that is in it. False if its files need another owner or mode, or must be merged with others.
    mutating func moveDirectory(_ name: FileName, in source: Handle, status: FileStatus, to target: CopyTarget) throws
        -> Bool
    {
        guard movesFiles, mode == nil, owner(for: status) == FileOwner(uid: status.owner, gid: status.group),
            let parent = target.opened, try Kernel.status(name, at: parent) == nil,
            try lower?.hasEntry(name, in: target.path) == false
        else { return false }
        try move(name, in: source, status: status, to: name, in: parent)
        // Some file systems count the new `..` as a modification.
        try setTimes(name, at: parent, from: status)
        return true
    }

    private mutating func move(
        _ source: FileName, in sourceDirectory: Handle, status: FileStatus, to name: FileName, in parent: Handle
    ) throws {
        try Kernel.rename(source, to: name, at: sourceDirectory, newAt: parent)
        hasMoved = true
        let owner = owner(for: status)
        guard mode != nil || owner != FileOwner(uid: status.owner, gid: status.group) else { return }
        try Kernel.chown(name, at: parent, owner)
        try Kernel.changeMode(
            name, at: parent, mode?.apply(to: status.permissions, isDirectory: false) ?? status.permissions)
    }

    private func clear(_ name: FileName, in parent: Handle, at path: FileName) throws {
        guard let present = try Kernel.status(name, at: parent) else {
            try lower?.requireNoDirectory(name, in: path)
            return
        }
        guard present.kind != .directory else {
            throw SandboxError.request("cannot replace the directory \(path.text)/\(name.text) by a file")
        }
        try Kernel.remove(name, at: parent)
    }

    private mutating func copyFile(
        _ source: FileName, in sourceDirectory: Handle, status: FileStatus, to name: FileName, in parent: Handle,
        at path: FileName
    ) throws {
        let identity = status.identity
        let several = if case .image = origin { keepsHardLinks && status.linkCount > 1 } else { false }
        if several, let first = links[identity] {
            let directory = try root.open(first.directory, flags: O_RDONLY | O_DIRECTORY)
            return try Kernel.link(first.name, at: directory, to: name, newAt: parent)
        }
        let from = try Kernel.open(source, at: sourceDirectory, flags: O_RDONLY | O_NOFOLLOW | O_NONBLOCK)
        guard try Kernel.status(of: from).kind == .regular else {
            throw SandboxError.request("the source \(source.text) was changed while it was copied")
        }
        let made = try Kernel.makeFile(name, at: parent)
        try FileContent.copy(from: from, to: made, size: status.size) { count in
            summary.bytes += count
            try checkpoint()
        }
        try finish(made, path: path, from: status, attributesOf: from)
        try setTimes("", at: made, from: status)
        if several { links[identity] = (path, name) }
    }

    /// Devices and fifos as they are; a socket becomes an empty file, as in BuildKit.
    private func makeSpecial(_ name: FileName, in parent: Handle, at path: FileName, like status: FileStatus) throws {
        try status.requireNoOmittedDevice(path)
        let kind = [.fifo, .character, .block].contains(status.kind) ? status.kind : .regular
        try Kernel.makeNode(name, at: parent, kind, mode: 0o600, device: status.device)
        try Kernel.chown(name, at: parent, owner(for: status))
        let bits = mode?.apply(to: status.permissions, isDirectory: false) ?? status.permissions
        try Kernel.changeMode(name, at: parent, bits)
        try setTimes(name, at: parent, from: status)
    }

    /// A file whose content is given.
    mutating func write(_ content: [UInt8], to name: FileName, in parent: Handle, at path: FileName) throws {
        try clear(name, in: parent, at: path)
        let plain = CopyRequest.InlineFile.mode
        let bits = mode?.apply(to: plain, isDirectory: false) ?? plain
        try Kernel.writeFile(name, at: parent, content, mode: bits)
        try Kernel.chown(name, at: parent, owner ?? .root)
        try Kernel.changeMode(name, at: parent, bits)
        summary.files += 1
        summary.bytes += Int64(content.count)
    }
}
