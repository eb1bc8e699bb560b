// A lock between processes: flock(2) on a file, free as soon as its holder is dead.
import Glibc
package import SystemPackage

/// An open file whose lock may be taken; it is given back with the last reference at the latest. Holds for threads of one
/// process, too: each `Flock` has a descriptor of its own, which no other program inherits.
package final class Flock: Sendable {
    package enum Kind: Sendable {
        case exclusive
        /// Any number hold it at once, and none while one holds it exclusively.
        case shared
    }

    /// Borrowed: it is closed with this object.
    package let file: FileDescriptor

    /// Makes the file, for its owner only, where there is none; a link in its place is an error. A relative `path` begins at
    /// `directory`.
    package init(_ path: FilePath, at directory: FileDescriptor? = nil) throws(Errno) {
        var raw: CInt
        repeat {
            // Safety: the path is lent for the length of the call.
            raw = unsafe openat(
                directory?.rawValue ?? AT_FDCWD, path.string, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0o600)
        } while raw < 0 && errno == EINTR
        guard raw >= 0 else { throw Errno(rawValue: errno) }
        file = FileDescriptor(rawValue: raw)
    }

    /// The lock of a directory itself: nothing is created, so it is safe among another user's files.
    package init(directory: FilePath) throws(Errno) {
        // Safety: the path is lent for the length of the call.
        let raw = unsafe open(directory.string, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard raw >= 0 else { throw Errno(rawValue: errno) }
        file = FileDescriptor(rawValue: raw)
    }

    deinit {
        release()
        try? file.close()
    }

    /// Never waits: false while another holds it.
    package func take(_ kind: Kind = .exclusive) throws(Errno) -> Bool {
        while flock(file.rawValue, (kind == .exclusive ? LOCK_EX : LOCK_SH) | LOCK_NB) != 0 {
            if errno == EWOULDBLOCK { return false }
            guard errno == EINTR else { throw Errno(rawValue: errno) }
        }
        return true
    }

    /// Blocks its thread until it holds the lock exclusively.
    package func wait() throws(Errno) {
        while flock(file.rawValue, LOCK_EX) != 0 {
            guard errno == EINTR else { throw Errno(rawValue: errno) }
        }
    }

    /// Closing alone would not do it: a child that another thread is starting has the descriptor until it runs its program.
    package func release() { flock(file.rawValue, LOCK_UN) }
}
