// An owned descriptor: of a directory, a file, a pipe or anything else.
import CLinux
import Glibc
package import SystemPackage

/// Closed when the last reference goes. Closing reports nothing: use `AtomicFile` where a late write error matters.
package final class Handle: Sendable {
    package let raw: CInt

    package init(owning raw: CInt) { self.raw = raw }

    deinit { close(raw) }

    /// Opens what a path of this host leads to, links followed.
    package static func open(path: String) throws -> Handle { try Kernel.open(try FileName(path), flags: O_RDONLY) }

    /// A duplicate of `descriptor`, which stays the caller's.
    package static func duplicate(of descriptor: FileDescriptor) throws(SystemError) -> Handle {
        Handle(owning: try Kernel.check(fcntl(descriptor.rawValue, F_DUPFD_CLOEXEC, 3), "duplicate", ""))
    }

    /// For calls that take a borrowed descriptor; keep the handle as long as it is used.
    package var descriptor: FileDescriptor { FileDescriptor(rawValue: raw) }

    /// Puts on the disk all that anybody wrote to this file's file system.
    package func syncFileSystem() throws(SystemError) { try Kernel.checkShim(linux_sync_filesystem(raw), "sync", "") }

    /// Compares two regular files from their offsets on.
    package func hasSameBytes(as other: Handle) throws(SystemError) -> Bool {
        while true {
            let chunk = try Kernel.readChunk(self)
            guard try chunk == Kernel.readChunk(other) else { return false }
            if chunk.isEmpty { return true }
        }
    }
}
