// A file that appears whole or not at all: written under a temporary name, then moved to its own.
import Glibc
package import SystemPackage

// Safety: buffers are passed to write(2) for the length of the call only.

/// A reader finds the old file or the new one. The draft is removed unless it was committed.
package final class AtomicFile {
    /// What is on the disk when `commit` returns.
    package enum Durability: Sendable {
        /// Nothing: after a crash of the host the file may be empty.
        case none
        /// The content: after a crash there is the old file or the new one.
        case content
        /// The content and the directory's entry: after a crash there is the new file.
        case contentAndName
    }

    /// Borrowed, for setting owner and mode; closed by the first commit.
    package let descriptor: FileDescriptor
    private let path: FilePath
    private let draft: FileName
    private let durability: Durability
    private var isOpen = true
    private var isMoved = false

    /// - Parameters:
    ///   - draft: a path on the same file system that only this writer uses; what a dead writer left there is replaced.
    ///     Without it, a hidden name beside `path`.
    ///   - mode: the umask applies.
    package init(
        _ path: FilePath, draft: FilePath? = nil, mode: UInt32 = 0o600, durability: Durability
    ) throws(SystemError) {
        let draft =
            draft
            ?? path.removingLastComponent().appending(
                ".weft-\(String(UInt64.random(in: .min ... .max), radix: 16)).new")
        let name = try FileName(draft.string)
        let flags = O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC
        var raw = unsafe open(name.bytes, flags, mode)
        if raw < 0, errno == EEXIST, unsafe unlink(name.bytes) == 0 { raw = unsafe open(name.bytes, flags, mode) }
        descriptor = FileDescriptor(rawValue: try Kernel.check(raw, "write", path.string))
        self.path = path
        self.draft = name
        self.durability = durability
    }

    deinit {
        if isOpen { close(descriptor.rawValue) }
        if !isMoved { _ = unsafe unlink(draft.bytes) }
    }

    /// Replaces `path` with a file of these bytes.
    package static func write(
        _ bytes: [UInt8], to path: FilePath, draft: FilePath? = nil, mode: UInt32 = 0o600, durability: Durability
    ) throws(SystemError) {
        let file = try AtomicFile(path, draft: draft, mode: mode, durability: durability)
        try file.append(bytes)
        try file.commit()
    }

    /// With mode 0644 whatever the umask: for what a build under sudo leaves to its user.
    package static func writeReadableByAll(_ bytes: [UInt8], to path: FilePath) throws(SystemError) {
        let file = try AtomicFile(path, durability: .content)
        try file.append(bytes)
        try Kernel.check(fchmod(file.descriptor.rawValue, 0o644), "write", path.string)
        try file.commit()
    }

    package func append(_ bytes: [UInt8]) throws(SystemError) {
        try check(unsafe bytes.withUnsafeBytes { unsafe write($0) })
    }

    package func append(_ bytes: UnsafeRawBufferPointer) throws(SystemError) { try check(unsafe write(bytes)) }

    /// Gives the file its name, in place of what has it.
    package func commit() throws(SystemError) {
        try finish()
        try check(unsafe rename(draft.bytes, path.string) == 0 ? 0 : -errno)
        isMoved = true
        try syncName()
    }

    /// False when something has the name; it may then be called again. Of several writers, one succeeds.
    package func commitIfAbsent() throws(SystemError) -> Bool {
        try finish()
        let code = unsafe link(draft.bytes, path.string) == 0 ? 0 : -errno
        if code == -EEXIST { return false }
        try check(code)
        try syncName()
        return true
    }

    /// 0 or -errno.
    private func write(_ bytes: UnsafeRawBufferPointer) -> CInt {
        isOpen ? unsafe Kernel.write(bytes, to: descriptor.rawValue) : -EBADF
    }

    private func finish() throws(SystemError) {
        guard isOpen else { return }
        if durability != .none { try Kernel.check(fsync(descriptor.rawValue), "write", path.string) }
        isOpen = false
        // Network file systems report write errors here.
        try Kernel.check(close(descriptor.rawValue), "write", path.string)
    }

    private func syncName() throws(SystemError) {
        guard durability == .contentAndName else { return }
        try Kernel.syncDirectory(path.removingLastComponent())
    }

    private func check(_ code: CInt) throws(SystemError) { try Kernel.checkShim(code, "write", path.string) }
}

extension Kernel {
    /// Makes the names in a directory outlive a crash of the host; the empty path is the working directory.
    package static func syncDirectory(_ path: FilePath) throws(SystemError) {
        let directory = try open(path.isEmpty ? .itself : FileName(path.string), flags: O_RDONLY | O_DIRECTORY)
        defer { withExtendedLifetime(directory) {} }
        try check(fsync(directory.raw), "sync", path.string)
    }
}
