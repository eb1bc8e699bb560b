// System calls relative to an open directory: creating, renaming, removing, and setting metadata.
import CLinux
import Glibc
package import SystemPackage

// Safety: names and times are passed to system calls for the length of the call only.

extension Kernel {
    /// AT_EMPTY_PATH (fcntl.h, _GNU_SOURCE): the descriptor itself is meant.
    private static let emptyPath: CInt = 0x1000
    /// UTIME_OMIT of <linux/stat.h>: a casted macro, which Swift does not import.
    private static let omittedTime = (1 << 30) - 2

    private static func flags(_ name: FileName) -> CInt { name.isEmpty ? emptyPath : AT_SYMLINK_NOFOLLOW }

    /// Opens a new file; anything that has the name, a link too, is an error.
    package static func makeFile(
        _ name: FileName, at: Handle, access: CInt = O_WRONLY, mode: UInt32 = 0o600
    ) throws(SystemError) -> Handle {
        try open(name, at: at, flags: access | O_CREAT | O_EXCL | O_NOFOLLOW, mode: mode)
    }

    package static func makeDirectory(_ name: FileName, at: Handle, mode: UInt32) throws(SystemError) {
        guard try makeDirectoryIfAbsent(name, at: at, mode: mode) else {
            throw SystemError(call: "create the directory", name: name, code: EEXIST)
        }
    }

    /// False when something has the name already.
    @discardableResult
    package static func makeDirectoryIfAbsent(_ name: FileName, at: Handle, mode: UInt32) throws(SystemError) -> Bool {
        if unsafe mkdirat(at.raw, name.bytes, mode) == 0 { return true }
        guard errno == EEXIST else { throw SystemError(call: "create the directory", name: name, code: errno) }
        return false
    }

    /// Makes a directory of the host that may exist already; its parent must exist.
    package static func ensureDirectory(_ path: String, mode: UInt32 = 0o700) throws(SystemError) {
        try makeDirectoryIfAbsent(try FileName(path), at: workingDirectory, mode: mode)
    }

    /// As `mkdir -p`: missing parents get mode 0755. False when something has the name already.
    @discardableResult
    package static func ensureDirectoryAndParents(_ path: FilePath, mode: UInt32) throws(SystemError) -> Bool {
        let name = try FileName(path.string)
        do { return try makeDirectoryIfAbsent(name, at: workingDirectory, mode: mode) } catch {
            let parent = path.removingLastComponent()
            guard error.code == ENOENT, !parent.isEmpty, parent != path else { throw error }
            try ensureDirectoryAndParents(parent, mode: 0o755)
            return try makeDirectoryIfAbsent(name, at: workingDirectory, mode: mode)
        }
    }

    package static func makeSymbolicLink(_ name: FileName, at: Handle, to target: FileName) throws(SystemError) {
        try check(unsafe symlinkat(target.bytes, at.raw, name.bytes), "create the link", name: name)
    }

    /// A device, a fifo or an empty file.
    package static func makeNode(
        _ name: FileName, at: Handle, _ kind: FileStatus.Kind, mode: UInt32, device: DeviceNumber
    ) throws(SystemError) {
        let code = unsafe linux_mknodat(at.raw, name.bytes, kind.bits | mode, device.major, device.minor)
        do { try checkShim(code, "create the device", name.text) } catch {
            throw error.limited(by: error.code == EPERM && UserNamespace.isActive ? UserNamespace.deviceLimit : nil)
        }
    }

    /// A symbolic link is linked, not followed.
    package static func link(_ name: FileName, at: Handle, to newName: FileName, newAt: Handle) throws(SystemError) {
        try check(unsafe linkat(at.raw, name.bytes, newAt.raw, newName.bytes, 0), "link", name: newName)
    }

    package static func rename(
        _ name: FileName, to newName: FileName, at: Handle = workingDirectory, newAt: Handle? = nil
    ) throws(SystemError) {
        try check(unsafe renameat(at.raw, name.bytes, (newAt ?? at).raw, newName.bytes), "rename", name: name)
    }

    /// False when something has the name `target`. Where the file system knows no such rename (ZFS before 2.2), an empty
    /// directory is replaced.
    package static func renameNew(_ name: FileName, _ target: FileName, at: Handle) throws(SystemError) -> Bool {
        var code = unsafe -linux_rename_new(at.raw, name.bytes, target.bytes)
        if code == EINVAL { code = unsafe renameat(at.raw, name.bytes, at.raw, target.bytes) == 0 ? 0 : errno }
        switch code {
        case 0: return true
        case EEXIST, ENOTEMPTY: return false
        default: throw SystemError(call: "rename to", name: target, code: code)
        }
    }

    package static func remove(_ name: FileName, at: Handle, directory: Bool = false) throws(SystemError) {
        try check(unsafe unlinkat(at.raw, name.bytes, directory ? AT_REMOVEDIR : 0), "remove", name: name)
    }

    /// Removes `name` and all below it, as `TreeRemoval` does; what does not exist is fine.
    package static func removeTree(_ name: FileName, at: Handle = workingDirectory) throws(SystemError) {
        do { try TreeRemoval.remove(name.content, in: at) } catch {
            let name = FileName(content: error.path.map { CChar(bitPattern: $0) })
            throw SystemError(call: "remove", name: name, code: error.code.rawValue)
        }
    }

    package static func changeMode(
        of handle: Handle, _ mode: UInt32, _ path: @autoclosure () -> String = ""
    ) throws(SystemError) {
        try check(fchmod(handle.raw, mode), "change the mode of", path())
    }

    /// `name` must not be a link: it would be followed.
    package static func changeMode(_ name: FileName, at: Handle = workingDirectory, _ mode: UInt32) throws(SystemError)
    {
        try check(unsafe fchmodat(at.raw, name.bytes, mode, 0), "change the mode of", name: name)
    }

    package static func chown(of handle: Handle, _ owner: FileOwner) throws(SystemError) {
        try checkChown(fchown(handle.raw, owner.uid, owner.gid), "", owner)
    }

    /// A link is not followed; the empty name is `at` itself.
    package static func chown(_ name: FileName, at: Handle, _ owner: FileOwner) throws(SystemError) {
        let code = unsafe fchownat(at.raw, name.bytes, owner.uid, owner.gid, flags(name))
        try checkChown(code, name, owner)
    }

    private static func checkChown(_ code: CInt, _ name: FileName, _ owner: FileOwner) throws(SystemError) {
        do { try check(Rootless.refusingAside(owner, code), "change the owner of", name: name) } catch {
            throw error.limited(by: error.code == EINVAL ? UserNamespace.current?.limit(for: owner) : nil)
        }
    }

    /// Without `accessed`, that time is left alone.
    package static func setTimes(of handle: Handle, accessed: FileTime?, modified: FileTime) throws(SystemError) {
        try check(unsafe futimens(handle.raw, [time(accessed), time(modified)]), "set the times of", "")
    }

    /// A link is not followed; the empty name is `at` itself.
    package static func setTimes(
        _ name: FileName, at: Handle, accessed: FileTime?, modified: FileTime
    ) throws(SystemError) {
        let code = unsafe utimensat(at.raw, name.bytes, [time(accessed), time(modified)], flags(name))
        try check(code, "set the times of", name: name)
    }

    private static func time(_ time: FileTime?) -> timespec {
        guard let time else { return timespec(tv_sec: 0, tv_nsec: omittedTime) }
        return timespec(tv_sec: Int(time.seconds), tv_nsec: Int(time.nanoseconds))
    }
}
