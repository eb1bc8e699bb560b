// System calls relative to an open directory: opening and looking up.
import CLinux
import Glibc
package import SystemPackage

// Safety: names are passed to system calls for the length of the call only; buffers are sized before they are given.

/// System calls with checked results. `at` is a directory; `name` a path below it. They take handles and not their
/// numbers: a handle that nobody holds any more is closed, and its number may be another file. Every descriptor is
/// close-on-exec.
package enum Kernel {
    package static let workingDirectory = Handle(owning: AT_FDCWD)
    /// O_PATH (fcntl.h, _GNU_SOURCE): a name is held, nothing is opened.
    package static let pathOnly: CInt = 0x20_0000

    /// How a path of several components is kept from leaving its directory (openat2(2)).
    package enum Confinement: Sendable {
        /// Links and `..` resolve as if the directory were `/`; magic links (`/proc/*/fd`) fail with ELOOP.
        case inRoot
        /// Any link fails with ELOOP, and a path that leads outside with EXDEV.
        case beneath
        /// Any link fails with ELOOP, and a mount point with EXDEV; `..` may lead outside.
        case sameMount

        fileprivate var bits: UInt64 {
            switch self {
            case .inRoot: UInt64(RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS)
            case .beneath: UInt64(RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS | RESOLVE_NO_MAGICLINKS)
            case .sameMount: UInt64(RESOLVE_NO_XDEV | RESOLVE_NO_SYMLINKS)
            }
        }
    }

    /// openat2 answers EAGAIN when a rename or mount elsewhere kept it from proving that the path stays inside.
    private static let attemptsMax = 32

    /// For calls that give -1 and set errno.
    @discardableResult
    package static func check(_ code: CInt, _ call: String, _ path: @autoclosure () -> String) throws(SystemError)
        -> CInt
    {
        try checkShim(code < 0 ? -errno : code, call, path())
    }

    /// For shims that give -errno.
    @discardableResult
    package static func checkShim(_ code: CInt, _ call: String, _ path: @autoclosure () -> String) throws(SystemError)
        -> CInt
    {
        if code < 0 { throw SystemError(call: call, path: path(), code: -code) }
        return code
    }

    @discardableResult
    static func check(_ code: CInt, _ call: String, name: FileName) throws(SystemError) -> CInt {
        guard code < 0 else { return code }
        throw SystemError(call: call, name: name, code: errno)
    }

    /// Links on the way are followed: for a single name with O_NOFOLLOW, or a trusted path.
    package static func open(
        _ name: FileName, at: Handle = workingDirectory, flags: CInt, mode: UInt32 = 0
    ) throws(SystemError) -> Handle {
        Handle(owning: try check(unsafe openat(at.raw, name.bytes, flags | O_CLOEXEC, mode), "open", name: name))
    }

    /// Opens an untrusted path.
    package static func open(
        _ path: FileName, at: Handle, flags: CInt, _ confinement: Confinement
    ) throws(SystemError) -> Handle {
        Handle(owning: try openDescriptor(path, at: at, flags: flags, confinement).rawValue)
    }

    /// The same without an allocation; the caller closes the descriptor.
    package static func openDescriptor(
        _ path: FileName, at: Handle, flags: CInt, _ confinement: Confinement
    ) throws(SystemError) -> FileDescriptor {
        var raw = -EAGAIN
        for _ in 0..<attemptsMax {
            raw = unsafe linux_openat2(at.raw, path.bytes, UInt64(flags | O_CLOEXEC), 0, confinement.bits)
            if raw >= 0 { return FileDescriptor(rawValue: raw) }
            if raw != -EAGAIN, raw != -EINTR { break }
        }
        if openat2Problem != nil {
            let opened = try ComponentWalk.open(path, at: at, flags: flags, confinement)
            defer { withExtendedLifetime(opened) {} }
            return FileDescriptor(rawValue: try check(fcntl(opened.raw, F_DUPFD_CLOEXEC, 3), "open", name: path))
        }
        throw SystemError(call: "open", name: path, code: -raw)
    }

    /// A link in its place is an error.
    package static func openDirectory(_ name: FileName, at: Handle = workingDirectory) throws(SystemError) -> Handle {
        try open(name, at: at, flags: O_RDONLY | O_DIRECTORY | O_NOFOLLOW)
    }

    /// Opens what `held` (O_PATH) holds, for reading; nil unless it is a regular file. Opening a device file or a fifo does
    /// things to this host, and images bring both.
    package static func openFile(_ held: Handle) throws(SystemError) -> Handle? {
        guard try status(of: held).kind == .regular else { return nil }
        defer { withExtendedLifetime(held) {} }
        return try open(procLink(of: held), flags: O_RDONLY | O_NONBLOCK | O_NOCTTY)
    }

    /// A path that leads to the open file, whatever has its name by now; valid while `handle` lives.
    package static func procLink(of handle: Handle) throws(SystemError) -> FileName {
        try FileName("/proc/self/fd/\(handle.raw)")
    }

    /// Nil when there is no such name; a link is not followed.
    package static func status(_ name: FileName, at: Handle) throws(SystemError) -> FileStatus? {
        var raw = stat()
        if unsafe fstatat(at.raw, name.bytes, &raw, AT_SYMLINK_NOFOLLOW) != 0 {
            if errno == ENOENT || errno == ENOTDIR { return nil }
            throw SystemError(call: "stat", name: name, code: errno)
        }
        guard let status = FileStatus(raw) else { throw SystemError(call: "stat", name: name, code: EINVAL) }
        return status
    }

    package static func status(of handle: Handle) throws(SystemError) -> FileStatus {
        var raw = stat()
        try check(unsafe fstat(handle.raw, &raw), "stat", "")
        guard let status = FileStatus(raw) else { throw SystemError(call: "stat", path: "", code: EINVAL) }
        return status
    }

    /// With the empty name, of the link that `at` holds (O_PATH).
    package static func linkTarget(_ name: FileName, at: Handle) throws(SystemError) -> [UInt8] {
        // PATH_MAX bytes, on the stack.
        var buffer = InlineArray<4096, CChar>(repeating: 0)
        return try unsafe withUnsafeMutableBytes(of: &buffer) { (bytes) throws(SystemError) in
            guard let start = unsafe bytes.assumingMemoryBound(to: CChar.self).baseAddress else { return [] }
            let count = unsafe readlinkat(at.raw, name.bytes, start, bytes.count)
            try check(CInt(count), "read the link", name: name)
            return unsafe [UInt8](UnsafeRawBufferPointer(start: start, count: count))
        }
    }

    package static func readLink(_ name: FileName, at: Handle) throws(SystemError) -> FileName {
        try FileName(bytes: linkTarget(name, at: at))
    }

    /// Absolute and without links; every part must exist.
    package static func realPath(_ path: FilePath) throws(SystemError) -> FilePath {
        guard let resolved = unsafe realpath(path.string, nil) else {
            throw SystemError(call: "resolve", path: path.string, code: errno)
        }
        defer { unsafe free(resolved) }
        return unsafe FilePath(platformString: resolved)
    }

    /// The magic number of the file system that holds `path`; negative when there is none.
    package static func magic(of path: String) -> Int64 { unsafe linux_filesystem_magic(path) }

    /// Whether the magic number is that of ext2 to ext4, XFS, Btrfs, tmpfs, overlayfs, F2FS, bcachefs or ZFS (statfs(2)).
    package static func isLocalFileSystem(_ magic: Int64) -> Bool {
        [0xEF53, 0x5846_5342, 0x9123_683E, 0x0102_1994, 0x794C_7630, 0xF2F5_2010, 0xCA45_1A4E, 0x2FC1_2FC1]
            .contains(magic)
    }
}
