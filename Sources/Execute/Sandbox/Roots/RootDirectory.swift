// A directory that paths can't leave: every lookup resolves links inside it, as the container itself would see them.
import Glibc
import Linux
package import SystemPackage

/// The root of an image or a context. Absolute links and `..` lead back into it, magic links (`/proc/*/fd`) are refused.
package struct RootDirectory: Sendable {
    /// Links that one lookup may follow; the kernel's own limit (path_resolution(7)).
    static let linksMax = 40
    /// Parts of one resolved path: each holds a descriptor while the lookup lasts.
    static let partsMax = 200
    /// Bytes of /etc/passwd, /etc/group and the like that are read from an image; as BuildKit.
    static let accountFileBytesMax = 10 << 20

    let handle: Handle

    /// Opens the directory at a host's path.
    package init(path: String) throws {
        handle = try Kernel.open(try FileName(path), flags: O_RDONLY | O_DIRECTORY)
    }

    /// Takes a duplicate: the caller keeps its own descriptor.
    package init(_ descriptor: FileDescriptor) throws {
        handle = try Handle.duplicate(of: descriptor)
    }

    init(handle: Handle) { self.handle = handle }

    /// Opens what `path` names inside this root, links followed inside it.
    func open(_ path: FileName, flags: CInt) throws(SystemError) -> Handle {
        try Kernel.open(path.isEmpty ? .itself : path, at: handle, flags: flags, .inRoot)
    }

    /// Nil when `path` names nothing.
    func openIfPresent(_ path: FileName, flags: CInt) throws(SystemError) -> Handle? {
        do {
            return try open(path, flags: flags)
        } catch {
            if error.code == ENOENT || error.code == ENOTDIR { return nil }
            throw error
        }
    }

    /// The content of a regular file, or nil when there is none; at most `limit` bytes.
    func read(_ path: FileName, limit: Int = accountFileBytesMax) throws -> [UInt8]? {
        guard let held = try openIfPresent(path, flags: Kernel.pathOnly) else { return nil }
        guard let file = try Kernel.openFile(held) else {
            throw SandboxError.image("\(path.text) in the image is not a regular file")
        }
        let status = try Kernel.status(of: file)
        guard status.size <= limit else {
            throw SandboxError.image("\(path.text) in the image has \(status.size) bytes; the limit is \(limit)")
        }
        return try Kernel.readAll(file, limit: limit)
    }
}

extension RootDirectory {
    /// Where a path leads: the deepest directory that exists, and what is missing below it.
    struct Location {
        /// Directories from the root to the deepest that exists.
        var directories: [Handle]
        /// Their resolved names, one fewer than `directories`.
        var names: [FileName]
        /// The last part when it exists and is not a directory.
        var leaf: FileName?
        /// Parts that do not exist.
        var missing: [FileName]

        var deepest: Handle { directories[directories.count - 1] }
        var exists: Bool { missing.isEmpty }
        var isDirectory: Bool { exists && leaf == nil }
        /// All parts, with every link resolved.
        var parts: [FileName] { names + (leaf.map { [$0] } ?? []) + missing }
        var path: FileName { FileName(content: [47] + parts.map { $0.bytes.dropLast() }.joined(separator: [47])) }
        /// For messages: a link may lead to a name that is not UTF-8.
        var text: String { "/" + parts.map(\.text).joined(separator: "/") }

        /// For the runtime's JSON, where such a name would become another directory.
        func runtimePath() throws -> String {
            guard let text = String(validating: path.content, as: UTF8.self) else {
                throw SandboxError.image("cannot mount at \(text), whose name is not UTF-8: use another path")
            }
            return text
        }
    }

    /// Resolves `path` part by part with a stack of open directories, so that neither links nor `..` lead outside; parts
    /// that do not exist are kept as text, also behind a dangling link. With `followLast` false a link at the end is
    /// the leaf itself.
    func locate(_ path: FileName, followLast: Bool = true) throws -> Location {
        var location = Location(directories: [handle], names: [], leaf: nil, missing: [])
        var pending = Array(path.components.reversed())
        var links = 0
        while let part = pending.popLast() {
            if location.leaf != nil { throw SystemError(call: "enter", path: location.text, code: ENOTDIR) }
            if part == ".." {
                location.goUp()
                continue
            }
            guard location.missing.isEmpty, let status = try Kernel.status(part, at: location.deepest) else {
                location.missing.append(part)
                continue
            }
            guard location.names.count < Self.partsMax else {
                throw SandboxError.request("the path \(path.text) has more than \(Self.partsMax) components")
            }
            if status.kind == .symbolicLink, followLast || !pending.isEmpty {
                links += 1
                guard links <= Self.linksMax else { throw SystemError(call: "follow", path: path.text, code: ELOOP) }
                let target = try Kernel.readLink(part, at: location.deepest)
                if target.isAbsolute { location = Location(directories: [handle], names: [], leaf: nil, missing: []) }
                pending.append(contentsOf: target.components.reversed())
            } else if status.kind == .directory {
                location.directories.append(try Kernel.openDirectory(part, at: location.deepest))
                location.names.append(part)
            } else {
                location.leaf = part
            }
        }
        return location
    }

    /// Nil unless `path` leads to a directory.
    func locateDirectory(_ path: FileName) throws -> Location? {
        do {
            let location = try locate(path)
            return location.isDirectory ? location : nil
        } catch let error as SystemError where error.code == ENOTDIR || error.code == ELOOP { return nil }
    }
}

extension RootDirectory.Location {
    fileprivate mutating func goUp() {
        if !missing.isEmpty {
            missing.removeLast()
        } else if directories.count > 1 {
            directories.removeLast()
            names.removeLast()
        }
    }

    /// Goes into `name`, which must be a directory.
    mutating func enter(_ name: FileName) throws(SystemError) {
        directories.append(try Kernel.openDirectory(name, at: deepest))
        names.append(name)
    }

    /// Makes `name`, the first missing part, with the time `modified`, and goes into it. Without an owner the directory is
    /// what mkdir(2) by root makes it, whatever the umask: below a directory with the set-group-id bit it takes over bit and
    /// group.
    mutating func makeDirectory(
        _ name: FileName, mode: UInt32, owner: FileOwner?, modified: FileTime
    ) throws(SystemError) {
        let above = try DirectoryTime(of: deepest)
        try Kernel.makeDirectory(name, at: deepest, mode: mode)
        try enter(name)
        let inherited = try Kernel.status(of: deepest).permissions & 0o2000
        if let owner { try Kernel.chown("", at: deepest, owner) }
        try Kernel.changeMode(of: deepest, mode | inherited, name.text)
        try Kernel.setTimes("", at: deepest, accessed: modified, modified: modified)
        try above.settle(with: modified)
    }
}
