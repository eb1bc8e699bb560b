// The files that a Stapel import selects in its source image: one walk serves the checksum and the copy.
import Glibc
import GoCompat
import Linux

/// Receives the selected entries in the byte order of their paths.
protocol ImportVisitor {
    mutating func enter(_ directory: ImportTree.Directory) throws
    mutating func leave(_ directory: ImportTree.Directory) throws
    mutating func visit(_ file: ImportTree.File) throws
}

/// Every lookup stays inside the source's root, and only directories are opened.
package struct ImportTree {
    struct Directory {
        /// Relative to `add`; empty for `add` itself.
        let path: [UInt8]
        let name: FileName
        let handle: Handle
        let status: FileStatus
        /// No layer holds the owner, mode or time of an image's root: `status` is this host's.
        var isImageRoot = false
    }

    /// Anything but a directory.
    struct File {
        /// Relative to `add`; empty where `add` is this file.
        let path: [UInt8]
        let name: FileName
        let parent: Handle
        let status: FileStatus
    }

    /// Entries of the root that werf's docker backend never imports.
    private static let systemDirectories: [FileName] = ["proc", "sys", "dev", "run", ".werf"]

    let add: String
    let checkpoint: () throws -> Void
    private let start: RootDirectory.Location
    private let filter: ImportFilter

    /// A link at the end of `add` is followed if it leads to a directory, and is the selected file otherwise.
    package init(
        in root: RootDirectory, add: String, includes: [String], excludes: [String],
        checkpoint: @escaping () throws -> Void = {}
    ) throws {
        self.add = GoPath.clean("/" + add)
        self.checkpoint = checkpoint
        do {
            filter = try ImportFilter(add: self.add, includes: includes, excludes: excludes)
        } catch { throw SandboxError.request("cannot import \(add): \(error)") }
        start = try Self.locate(try FileName(self.add), in: root)
        if let top = start.parts.first, Self.systemDirectories.contains(top) {
            throw SandboxError.request(
                "cannot import \(add): nothing in /\(top.text) is imported; put the files into another directory")
        }
        guard start.exists else { throw Self.missing(add) }
    }

    private static func missing(_ add: String) -> SandboxError {
        .missing("cannot import \(add): No such file or directory in the source image; check `add` and `stage`")
    }

    private static func locate(_ path: FileName, in root: RootDirectory) throws -> RootDirectory.Location {
        do {
            let location = try root.locate(path, followLast: false)
            return try location.leaf == nil ? location : root.locateDirectory(path) ?? location
        } catch let error as SystemError where error.code == ENOTDIR {
            throw missing(path.text)
        } catch let error as SystemError where error.code == ELOOP {
            throw SandboxError.request("cannot import \(path.text): the symbolic links on its path form a loop")
        }
    }

    /// Globs apply only to the content of a directory.
    func walk(_ visitor: inout some ImportVisitor) throws {
        if let leaf = start.leaf {
            guard let status = try Kernel.status(leaf, at: start.deepest) else { throw Self.missing(add) }
            try status.requireNoOmittedDevice(leaf)
            return try visitor.visit(File(path: [], name: leaf, parent: start.deepest, status: status))
        }
        let top = Directory(
            path: [], name: "", handle: start.deepest, status: try Kernel.status(of: start.deepest),
            isImageRoot: start.names.isEmpty)
        try visitor.enter(top)
        try walk(in: top, filter.top, depth: 0, &visitor)
        try visitor.leave(top)
    }

    private func walk(
        in directory: Directory, _ position: ImportFilter.Position, depth: Int, _ visitor: inout some ImportVisitor
    ) throws {
        guard depth < FileCopier.depthMax else {
            throw SandboxError.request(
                "cannot import \(add): directories are nested more than \(FileCopier.depthMax) levels deep")
        }
        for (name, status) in try entries(of: directory) {
            try checkpoint()
            guard filter.selects(name.content, isDirectory: status.kind == .directory, at: position) else { continue }
            let path = directory.path.isEmpty ? name.content : directory.path + [GoPath.slash] + name.content
            guard status.kind == .directory else {
                try visitor.visit(File(path: path, name: name, parent: directory.handle, status: status))
                continue
            }
            let below = Directory(
                path: path, name: name, handle: try Kernel.openDirectory(name, at: directory.handle), status: status)
            try visitor.enter(below)
            try walk(in: below, filter.enter(name.content, from: position), depth: depth + 1, &visitor)
            try visitor.leave(below)
        }
    }

    /// A directory sorts as its name and a slash, which puts whole paths in byte order. Sockets are left out: only the
    /// host that built a layer has them.
    private func entries(of directory: Directory) throws -> [(name: FileName, status: FileStatus)] {
        var found: [(key: [UInt8], name: FileName, status: FileStatus)] = []
        for entry in try Kernel.entries(in: directory.handle) {
            let name = try FileName(bytes: entry.name)
            if directory.isImageRoot, Self.systemDirectories.contains(name) { continue }
            guard let status = try Kernel.status(name, at: directory.handle) else { continue }
            try status.requireNoOmittedDevice(name)
            guard status.kind != .socket else { continue }
            found.append((status.kind == .directory ? entry.name + [GoPath.slash] : entry.name, name, status))
        }
        return found.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map { ($0.name, $0.status) }
    }
}
