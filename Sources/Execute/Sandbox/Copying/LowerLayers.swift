// What an overlay would show of its lower layers, and its copy-up of directories, for a copy that mounts nothing.
import Glibc
import Linux

/// The copy meets something that only the kernel's overlay is trusted with.
struct NeedsOverlay: Error {}

/// Follows Documentation/filesystems/overlayfs.rst for plain directories, regular files, whiteouts and opaque directories.
/// It follows no link. Paths are the names from the root on. Layers never change, so what was looked up stays true.
final class LowerLayers {
    private struct Entry {
        /// On this host.
        let path: FileName
        let status: FileStatus
    }

    /// The directories of this host that are merged at a path, top first.
    private var merged: [[FileName]: [FileName]]

    /// With one, whole directories are listed into it, and answers come from there.
    var outline: LowerOutline?

    /// - Parameter layers: top first. With nil, what `outline` does not know throws `NeedsOverlay`.
    init(_ layers: [String]?) throws { merged = try layers.map { [[]: try $0.map { try FileName($0) }] } ?? [:] }

    /// Copies up the directories on the way to `destination`; the caller is going to change the last of them.
    /// - Parameter replacesFile: whether a regular file may stand at `destination` itself.
    func copyUp(_ destination: FileName, into upper: RootDirectory, replacesFile: Bool) throws {
        let names = destination.components
        guard !names.contains(.parent), names.count < RootDirectory.partsMax else { throw NeedsOverlay() }
        var directory = upper.handle
        for (depth, name) in names.enumerated() {
            var kind = try Kernel.status(name, at: directory)?.kind
            if kind == nil {
                kind = try self.kind(of: name, in: Array(names[..<depth]))
                if kind == .directory {
                    try copyUp(plainDirectory(at: Array(names[...depth])), as: name, in: directory)
                }
            }
            switch kind {
            case nil: return
            case .directory: directory = try Kernel.openDirectory(name, at: directory)
            case .regular where replacesFile && depth == names.count - 1: return
            default: throw NeedsOverlay()
            }
        }
    }

    /// Before a file is made under a name that the upper directory lacks.
    func requireNoDirectory(_ name: FileName, in parent: FileName) throws {
        if try kind(of: name, in: parent.components) == .directory { throw NeedsOverlay() }
    }

    /// Before a directory is made at a path that the upper directory lacks. The caller sets its owner, mode and times, so
    /// nothing is left to copy up.
    func requirePlainDirectoryOrNothing(at path: FileName) throws {
        let names = path.components
        guard let name = names.last, try kind(of: name, in: names.dropLast()) != nil else { return }
        _ = try plainDirectory(at: names)
    }

    func hasEntry(_ name: FileName, in parent: FileName) throws -> Bool {
        try kind(of: name, in: parent.components) != nil
    }

    func kind(of name: FileName, in parent: [FileName]) throws -> FileStatus.Kind? {
        guard outline != nil else { return try entry(name, in: parent)?.status.kind }
        if let known = outline?.kind(of: name, in: parent) { return known }
        let listing = try listing(at: parent)
        outline?.note(listing, at: parent)
        return listing[name]
    }

    private func listing(at path: [FileName]) throws -> [FileName: FileStatus.Kind] {
        var listing: [FileName: FileStatus.Kind] = [:]
        for directory in try directories(at: path).reversed() {
            for found in try Kernel.entries(in: Kernel.openDirectory(directory)) {
                let name = try FileName(bytes: found.name)
                if let kind = found.kind, kind != .character {
                    listing[name] = kind
                } else {
                    listing[name] = try Self.entry(name, in: directory).flatMap {
                        $0.status.isWhiteout ? nil : $0.status.kind
                    }
                }
            }
        }
        return listing
    }

    /// Throws unless the uppermost entry at `path` is a directory without attributes of its own.
    private func plainDirectory(at path: [FileName]) throws -> FileStatus {
        if let known = outline?.status(ofDirectory: path) { return known }
        guard let name = path.last, let entry = try entry(name, in: path.dropLast()) else { throw NeedsOverlay() }
        _ = try isOpaque(entry)
        outline?.note(entry.status, ofDirectory: path)
        return entry.status
    }

    /// The regular file at `path`, or the directories that are merged there, top first. Nil for anything else.
    func hostPaths(at path: [FileName]) throws -> (paths: [FileName], isDirectory: Bool)? {
        if let name = path.last, let entry = try entry(name, in: path.dropLast()), entry.status.kind == .regular {
            return ([entry.path], false)
        }
        let directories = try directories(at: path)
        return directories.isEmpty ? nil : (directories, true)
    }

    func accounts() throws -> Accounts {
        if let known = outline?.accounts { return known }
        func text(_ name: FileName) throws -> String {
            guard try entry("etc", in: [])?.status.kind ?? .directory == .directory else { throw NeedsOverlay() }
            guard let entry = try entry(name, in: ["etc"]) else { return "" }
            guard entry.status.kind == .regular,
                entry.status.size <= RootDirectory.accountFileBytesMax
            else { throw NeedsOverlay() }
            let file = try Kernel.open(entry.path, flags: O_RDONLY | O_NOFOLLOW)
            return String(decoding: try Kernel.readAll(file, limit: RootDirectory.accountFileBytesMax), as: UTF8.self)
        }
        // Without either file only numbers resolve here. A name fails, and the copy on the overlay decides.
        let passwd = try text("passwd")
        let group = try text("group")
        let accounts = Accounts(passwd: passwd, group: group, isOnNothing: passwd.isEmpty && group.isEmpty)
        outline?.accounts = accounts
        return accounts
    }

    /// As the kernel's, it leaves the time of `parent` as it was.
    private func copyUp(_ status: FileStatus, as name: FileName, in parent: Handle) throws {
        let before = try Kernel.status(of: parent)
        try Kernel.makeDirectory(name, at: parent, mode: 0o700)
        let made = try Kernel.openDirectory(name, at: parent)
        try Kernel.chown("", at: made, FileOwner(uid: status.owner, gid: status.group))
        try Kernel.changeMode(of: made, status.permissions, name.text)
        try Kernel.setTimes("", at: made, accessed: status.accessed, modified: status.modified)
        try Kernel.setTimes("", at: parent, accessed: before.accessed, modified: before.modified)
    }

    /// The uppermost of that name; nil where that is a whiteout.
    private func entry(_ name: FileName, in parent: [FileName]) throws -> Entry? {
        for directory in try directories(at: parent) {
            if let entry = try Self.entry(name, in: directory) { return entry.status.isWhiteout ? nil : entry }
        }
        return nil
    }

    private func directories(at path: [FileName]) throws -> [FileName] {
        if let known = merged[path] { return known }
        guard !path.isEmpty else { throw NeedsOverlay() }
        var found: [FileName] = []
        for directory in try directories(at: path.dropLast()) {
            guard let entry = try Self.entry(path[path.count - 1], in: directory) else { continue }
            guard entry.status.kind == .directory else { break }
            found.append(entry.path)
            if try isOpaque(entry) { break }
        }
        merged[path] = found
        return found
    }

    private static func entry(_ name: FileName, in directory: FileName) throws -> Entry? {
        let path = FileName(content: directory.bytes.dropLast() + [47] + name.bytes.dropLast())
        return try Kernel.status(path, at: Kernel.workingDirectory).map { Entry(path: path, status: $0) }
    }

    /// Throws unless it is a directory without attributes of its own, which a copy-up would carry.
    private func isOpaque(_ entry: Entry) throws -> Bool {
        guard entry.status.kind == .directory else { throw NeedsOverlay() }
        let directory = try Kernel.openDirectory(entry.path)
        let names = FileAttributes.names(directory).filter { !Self.notes.contains($0) }
        if names.isEmpty { return false }
        guard names == [Self.opaque], FileAttributes.value(of: Self.opaque, directory) == Array("y".utf8) else {
            throw NeedsOverlay()
        }
        return true
    }

    private static let opaque: FileName = UserNamespace.isActive ? "user.overlay.opaque" : "trusted.overlay.opaque"
    /// What overlayfs leaves in an upper directory, and ignores in a lower one.
    private static let notes: [FileName] =
        UserNamespace.isActive
        ? ["user.overlay.origin", "user.overlay.impure"] : ["trusted.overlay.origin", "trusted.overlay.impure"]
}
