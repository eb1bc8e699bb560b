// A folder held open: the way down from it is never through a link or into a mount.
import CLinux
import Glibc
import SystemPackage

// Safety: names end with a zero byte; they and the room for records are passed on for the length of the call only.

final class OpenFolder {
    struct Identity: Equatable {
        let device: UInt64
        let inode: UInt64
    }

    struct Entry {
        let name: [CChar]
        /// False also where the file system does not say.
        let isFolder: Bool
    }

    let identity: Identity
    private let raw: CInt
    private let mode: mode_t

    /// O_PATH (fcntl.h, _GNU_SOURCE): a folder is held, and nobody need be allowed to read it.
    private static let held: CInt = 0x20_0000
    /// What the owner of a folder may do, so that it can be emptied.
    private static let allRights: mode_t = 0o700
    private static let above = Array("..".utf8CString)

    /// `path` begins at `folder`; `resolve` is openat2(2)'s.
    private init(_ path: [CChar], in folder: CInt, _ flags: CInt, resolve: CInt) throws(Errno) {
        let opened = unsafe linux_openat2(folder, path, UInt64(flags | O_DIRECTORY | O_CLOEXEC), 0, UInt64(resolve))
        guard opened >= 0 else { throw Errno(rawValue: -opened) }
        var status = stat()
        guard unsafe fstat(opened, &status) == 0 else {
            let code = errno
            close(opened)
            throw Errno(rawValue: code)
        }
        raw = opened
        mode = status.st_mode
        identity = Identity(device: UInt64(status.st_dev), inode: UInt64(status.st_ino))
    }

    /// Links on the way are followed.
    convenience init(at path: [CChar], from folder: CInt) throws(Errno) {
        try self.init(path, in: folder, Self.held, resolve: 0)
    }

    deinit { close(raw) }

    private func open(_ name: [CChar], _ access: CInt) throws(Errno) -> OpenFolder {
        try OpenFolder(name, in: raw, access | O_NOFOLLOW, resolve: RESOLVE_NO_XDEV | RESOLVE_NO_SYMLINKS)
    }

    /// The folder `name`, to be listed and emptied, also where its owner has forbidden that to himself.
    func child(_ name: [CChar]) throws(Errno) -> OpenFolder {
        do throws(Errno) {
            let child = try open(name, O_RDONLY)
            child.allowOwner()
            return child
        } catch {
            guard error == .permissionDenied else { throw error }
        }
        try open(name, Self.held).allowOwner()
        return try open(name, O_RDONLY)
    }

    /// Where it fails, what needs the rights says so.
    private func allowOwner() {
        guard mode & Self.allRights != Self.allRights else { return }
        defer { withExtendedLifetime(self) {} }
        // fchmod(2) takes no folder that is only held. The link leads to this one, whatever bears its name by now.
        _ = unsafe chmod("/proc/self/fd/\(raw)", Self.allRights)
    }

    /// The folder in which this one is now.
    func parent() throws(Errno) -> OpenFolder {
        try OpenFolder(Self.above, in: raw, Self.held, resolve: RESOLVE_NO_XDEV)
    }

    func remove(_ name: [CChar]) throws(Errno) -> Bool { try Self.remove(name, in: raw) }

    /// True when nothing bears the name any more. False of a folder that holds something, and when another kind of file
    /// took the name meanwhile.
    static func remove(_ path: [CChar], in folder: CInt) throws(Errno) -> Bool {
        if unsafe unlinkat(folder, path, 0) == 0 { return true }
        // Linux says EISDIR of each folder, and EBUSY of a file or folder at which something is mounted.
        if errno == EISDIR, unsafe unlinkat(folder, path, AT_REMOVEDIR) == 0 { return true }
        switch errno {
        case ENOENT: return true
        case ENOTEMPTY, EEXIST, ENOTDIR: return false
        case let code: throw Errno(rawValue: code)
        }
    }

    /// The next entries, in no order, without `.` and `..`; nil at the end. `records` is room for the kernel's answer.
    func nextEntries(_ records: inout [UInt8]) throws(Errno) -> [Entry]? {
        let count = unsafe records.withUnsafeMutableBytes {
            unsafe linux_folder_entries(raw, $0.baseAddress, $0.count)
        }
        // ENOENT: this folder itself was removed.
        if count == 0 || count == -Int(ENOENT) { return nil }
        guard count > 0 else { throw Errno(rawValue: CInt(-count)) }
        var entries: [Entry] = []
        var rest = records[..<count]
        // linux_dirent64: inode 8, offset 8, length 2, kind 1, name and zero bytes.
        while rest.count > 19 {
            let start = rest.startIndex
            let length = Int(rest[start + 16]) | Int(rest[start + 17]) << 8
            let name = rest[(start + 19)..<(start + length)].prefix { $0 != 0 }
            let isItselfOrParent = name.count <= 2 && name.allSatisfy { $0 == UInt8(ascii: ".") }
            if !isItselfOrParent {
                let text = name.map { CChar(bitPattern: $0) } + [0]
                entries.append(Entry(name: text, isFolder: Int(rest[start + 18]) == Int(DT_DIR)))
            }
            rest = rest.dropFirst(length)
        }
        return entries
    }
}
