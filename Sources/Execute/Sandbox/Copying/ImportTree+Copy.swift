// Copies an import's files into an image by the rules of werf's docker backend, which runs `rsync --archive`.
import Glibc
import GoCompat
import Linux

extension ImportTree {
    /// `owner`, `group`: numbers or names of `target`; an empty one keeps the source's. What was copied before an error
    /// stays: the caller drops the layer.
    package func copy(to destination: String, in target: RootDirectory, owner: String = "", group: String = "") throws {
        var writer = CopyWriter(root: target, owner: nil, mode: nil, checkpoint: checkpoint)
        writer.origin = .image
        writer.keepsHardLinks = false
        if !owner.isEmpty || !group.isEmpty {
            let accounts = try Accounts(of: target)
            writer.userID = try owner.isEmpty ? nil : accounts.uid(owner[...])
            writer.groupID = try group.isEmpty ? nil : accounts.gid(group[...])
        }
        var copier = ImportCopier(writer: writer, destination: try FileName(destination))
        try walk(&copier)
    }
}

private struct ImportCopier: ImportVisitor {
    private struct OpenDirectory {
        let handle: Handle
        /// In the target, with links resolved.
        let path: FileName
        /// Of the newest entry that was put into it.
        var newest = FileTime.fixed
    }

    private var writer: CopyWriter
    private let destination: FileName
    /// From the destination down to the directory that is being filled.
    private var stack: [OpenDirectory] = []

    /// Of missing parents of the destination, and of a copy of an image's root.
    private static let plainMode: UInt32 = 0o755

    init(writer: CopyWriter, destination: FileName) {
        self.writer = writer
        self.destination = destination
    }

    mutating func enter(_ directory: ImportTree.Directory) throws {
        let opened = try stack.isEmpty ? openDestination(for: directory) : open(directory)
        stack.append(opened)
        guard opened.path != "/" else { return }
        if !directory.isImageRoot {
            try writer.finish(opened.handle, path: opened.path, from: directory.status, attributesOf: directory.handle)
        } else if writer.userID != nil || writer.groupID != nil {
            try Kernel.chown("", at: opened.handle, FileOwner(uid: writer.userID ?? 0, gid: writer.groupID ?? 0))
        }
    }

    mutating func leave(_ directory: ImportTree.Directory) throws {
        let opened = stack.removeLast()
        let modified = directory.isImageRoot ? opened.newest : directory.status.modified
        try Kernel.setTimes("", at: opened.handle, accessed: modified, modified: modified)
    }

    mutating func visit(_ file: ImportTree.File) throws {
        guard let parent = innermost(receiving: file.status) else { return try copySingle(file) }
        try copy(file, to: file.name, in: parent.handle, at: parent.path)
    }

    private mutating func innermost(receiving status: FileStatus) -> OpenDirectory? {
        guard let last = stack.indices.last else { return nil }
        stack[last].newest = max(stack[last].newest, status.modified)
        return stack[last]
    }

    private func openDestination(for directory: ImportTree.Directory) throws -> OpenDirectory {
        var location = try locateDestination(followLast: true)
        guard location.leaf == nil else {
            throw SandboxError.request("cannot import a directory to \(destination.text), which is not a directory")
        }
        try makeMissing(&location, keeping: 0, modified: directory.isImageRoot ? .fixed : directory.status.modified)
        return OpenDirectory(handle: location.deepest, path: try Self.path(of: location.names))
    }

    /// A link to a directory is followed inside the root. Any other file gives way.
    private mutating func open(_ directory: ImportTree.Directory) throws -> OpenDirectory {
        guard let parent = innermost(receiving: directory.status) else {
            throw SystemError(call: "open", path: directory.name.text, code: EBADF)
        }
        let path = try Self.path(of: parent.path.components + [directory.name])
        let present = try Kernel.status(directory.name, at: parent.handle)?.kind
        if present == .symbolicLink, let location = try writer.root.locateDirectory(path) {
            return OpenDirectory(handle: location.deepest, path: try Self.path(of: location.names))
        }
        if present != .directory {
            if present != nil { try Kernel.remove(directory.name, at: parent.handle) }
            try Kernel.makeDirectory(directory.name, at: parent.handle, mode: 0o700)
        }
        return OpenDirectory(handle: try Kernel.openDirectory(directory.name, at: parent.handle), path: path)
    }

    /// The file goes into the destination if that leads to a directory, and takes its place otherwise.
    private mutating func copySingle(_ file: ImportTree.File) throws {
        var location: RootDirectory.Location
        var name = file.name
        if let directory = try writer.root.locateDirectory(destination) {
            location = directory
        } else {
            location = try locateDestination(followLast: false)
            try makeMissing(&location, keeping: 1, modified: file.status.modified)
            name = location.leaf ?? location.missing.last ?? name
        }
        let time = try DirectoryTime(of: location.deepest)
        try copy(file, to: name, in: location.deepest, at: try Self.path(of: location.names))
        try time.settle(with: file.status.modified)
    }

    /// A file replaces an empty directory only.
    private mutating func copy(_ file: ImportTree.File, to name: FileName, in parent: Handle, at path: FileName) throws
    {
        if try Kernel.status(name, at: parent)?.kind == .directory {
            do {
                try Kernel.remove(name, at: parent, directory: true)
            } catch {
                guard error.code == ENOTEMPTY || error.code == EEXIST else { throw error }
                throw SandboxError.request(
                    "cannot import a file or link to \(try Self.path(of: path.components + [name]).text), which is a "
                        + "directory that is not empty: exclude the path, or remove the directory in an earlier stage")
            }
        }
        try writer.copy(file.name, in: file.parent, status: file.status, to: name, in: parent, at: path)
    }

    private func locateDestination(followLast: Bool) throws -> RootDirectory.Location {
        do {
            return try writer.root.locate(destination, followLast: followLast)
        } catch let error as SystemError where error.code == ENOTDIR || error.code == ELOOP {
            throw SandboxError.request("cannot import to \(destination.text): \(error)")
        }
    }

    /// They belong to root whatever the import's owner is.
    private func makeMissing(_ location: inout RootDirectory.Location, keeping count: Int, modified: FileTime) throws {
        while location.missing.count > count {
            let name = location.missing.removeFirst()
            try location.makeDirectory(name, mode: Self.plainMode, owner: nil, modified: modified)
        }
    }

    private static func path(of names: [FileName]) throws -> FileName {
        try FileName(bytes: [GoPath.slash] + GoPath.joined(names.map(\.content)))
    }
}
