// The file of a listening unix socket: made for its owner only, put in place of a stale one, and removed at the end.
import Glibc
import NIOCore

// Safety: paths, addresses and status buffers are passed to system calls for the length of the call only.
// SO_PEERCRED fills a `struct ucred`, whose layout `Credentials` has.

package struct SocketFileError: Error, Hashable, CustomStringConvertible {
    let path: String
    package let reason: String

    package var description: String { "can't listen on the socket \(path): \(reason)" }
}

struct SocketFile: Sendable {
    private struct Credentials {
        let process: pid_t
        let user: uid_t
        let group: gid_t
    }

    /// `sun_path` without its final zero.
    private static let pathBytesMax = 107
    private static let backlog: Int32 = 1024

    private let path: String
    private let device: dev_t
    private let inode: ino_t

    /// The caller owns the descriptor.
    static func listen(at path: String) throws(SocketFileError) -> (file: SocketFile, descriptor: Int32) {
        guard path.utf8.count <= pathBytesMax else {
            let reason = "its path has \(path.utf8.count) bytes, and Linux allows \(pathBytesMax); choose a shorter one"
            throw SocketFileError(path: path, reason: reason)
        }
        guard !path.isEmpty, !path.utf8.contains(0), let address = try? SocketAddress(unixDomainSocketPath: path) else {
            throw SocketFileError(path: path, reason: "that is not a path; name a file")
        }
        try removeStale(path, address)
        let descriptor = try newSocket(for: path)
        guard unsafe address.withSockAddr({ unsafe bind(descriptor, $0, socklen_t($1)) }) == 0 else {
            defer { close(descriptor) }
            throw failure(path, errno)
        }
        // Nobody can connect before listen(2), so the mode that bind(2) gave is never used.
        guard unsafe chmod(path, 0o600) == 0, let status = status(of: path), Glibc.listen(descriptor, backlog) == 0
        else {
            let error = failure(path, errno)
            unsafe unlink(path)
            close(descriptor)
            throw error
        }
        return (SocketFile(path: path, device: status.st_dev, inode: status.st_ino), descriptor)
    }

    /// Leaves a file alone that somebody else has put there since.
    func remove() {
        guard let status = Self.status(of: path), status.st_dev == device, status.st_ino == inode else { return }
        unsafe unlink(path)
    }

    static func peerUser(of channel: any Channel) -> EventLoopFuture<uid_t> {
        guard let socket = channel as? any SocketOptionProvider else {
            return channel.eventLoop.makeFailedFuture(TransportFailure.refused)
        }
        let credentials: EventLoopFuture<Credentials> = socket.unsafeGetSocketOption(
            level: .socket, name: NIOBSDSocket.Option(rawValue: SO_PEERCRED))
        return credentials.map { $0.user }
    }

    /// In a user namespace, the user who made it shows as 0.
    static func admits(_ user: uid_t) -> Bool { user == geteuid() || user == 0 }

    private static func removeStale(_ path: String, _ address: SocketAddress) throws(SocketFileError) {
        guard let status = status(of: path) else { return }
        guard status.st_mode & S_IFMT == S_IFSOCK else {
            throw SocketFileError(path: path, reason: "it exists and is not a socket; remove it or choose another path")
        }
        let probe = try newSocket(for: path)
        defer { close(probe) }
        let code = unsafe address.withSockAddr { unsafe connect(probe, $0, socklen_t($1)) == 0 ? 0 : errno }
        switch code {
        // EAGAIN: the listener's backlog is full.
        case 0, EAGAIN:
            throw SocketFileError(path: path, reason: "another process listens on it; stop that or choose another path")
        case ECONNREFUSED, ENOENT: if unsafe unlink(path) != 0, errno != ENOENT { throw failure(path, errno) }
        default: throw failure(path, code)
        }
    }

    private static func newSocket(for path: String) throws(SocketFileError) -> Int32 {
        let descriptor = socket(
            AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue), 0)
        guard descriptor >= 0 else { throw failure(path, errno) }
        return descriptor
    }

    private static func status(of path: String) -> stat? {
        var status = stat()
        return unsafe lstat(path, &status) == 0 ? status : nil
    }

    private static func failure(_ path: String, _ code: Int32) -> SocketFileError {
        let words = TransportFailure.words(IOError(errnoCode: code, reason: ""))
        return SocketFileError(path: path, reason: code == ENOENT ? "its directory does not exist; create it" : words)
    }
}
