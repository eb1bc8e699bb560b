// A Unix socket that carries messages of the ssh-agent protocol, with limits on their size and on waiting.
import CLinux
import Glibc
import Linux

// Safety: addresses and options are passed to system calls for the length of the call only.

struct AgentSocket: Sendable {
    /// For a peer that does not read, or does not accept.
    private static let sendSeconds = 10

    let handle: Handle

    init(_ handle: Handle) {
        self.handle = handle
        var limit = timeval(tv_sec: Self.sendSeconds, tv_usec: 0)
        _ = unsafe setsockopt(handle.raw, SOL_SOCKET, SO_SNDTIMEO, &limit, socklen_t(MemoryLayout<timeval>.size))
    }

    /// `file` is open on a socket's inode, which may have no name any more.
    init(connectingTo file: Handle) throws(SystemError) {
        self.init(try Self.new())
        let code = unsafe Self.withAddress("/proc/self/fd/\(file.raw)") { unsafe connect(handle.raw, $0, $1) }
        try Kernel.check(code, "connect to", "the socket")
        withExtendedLifetime(file) {}
    }

    /// Goes through the descriptor, as an address holds 107 bytes and the directory's path may be longer.
    static func listen(as name: String, in directory: Handle) throws(SystemError) -> Handle {
        let socket = try new()
        let code = unsafe withAddress("/proc/self/fd/\(directory.raw)/\(name)") { unsafe bind(socket.raw, $0, $1) }
        try Kernel.check(code, "bind the socket", name)
        try Kernel.check(Glibc.listen(socket.raw, SOMAXCONN), "listen on", name)
        withExtendedLifetime(directory) {}
        return socket
    }

    private static func new() throws(SystemError) -> Handle {
        let kind = CInt(SOCK_STREAM.rawValue) | CInt(SOCK_CLOEXEC.rawValue)
        return Handle(owning: try Kernel.check(socket(AF_UNIX, kind, 0), "create", "a socket"))
    }

    private static func withAddress(_ path: String, _ call: (UnsafePointer<sockaddr>, socklen_t) -> CInt) -> CInt {
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        unsafe withUnsafeMutableBytes(of: &address.sun_path) {
            unsafe $0.copyBytes(from: path.utf8.prefix($0.count - 1))
        }
        return unsafe withUnsafePointer(to: address) {
            unsafe $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                unsafe call($0, socklen_t(MemoryLayout<sockaddr_un>.size))
            }
        }
    }

    func send(_ message: [UInt8]) throws(SystemError) { try ChildIO.send(AgentProtocol.framed(message), to: handle) }

    /// The next message. Throws when the peer has closed the connection, or announces an empty or oversized message.
    func receive(stop: StopSignal, until deadline: ContinuousClock.Instant? = nil) throws -> [UInt8] {
        let count = try read(4, stop, deadline).reduce(0) { $0 << 8 | Int($1) }
        guard (1...AgentProtocol.messageBytesMax).contains(count) else {
            throw SSHAgentError("it sent a message of \(count) bytes; the limit is \(AgentProtocol.messageBytesMax)")
        }
        return try read(count, stop, deadline)
    }

    private func read(_ count: Int, _ stop: StopSignal, _ deadline: ContinuousClock.Instant?) throws -> [UInt8] {
        var bytes: [UInt8] = []
        while bytes.count < count {
            try handle.waitUntilReadable(stop: stop, until: deadline)
            let chunk = try Kernel.readChunk(handle, count: count - bytes.count)
            guard !chunk.isEmpty else { throw SSHAgentError("it closed the connection") }
            bytes += chunk
        }
        return bytes
    }
}

extension Handle {
    /// Throws `CancellationError` once `stop` is raised.
    func waitUntilReadable(stop: StopSignal? = nil, until deadline: ContinuousClock.Instant? = nil) throws {
        while true {
            let left = deadline.map { CInt(clamping: Int(ContinuousClock.now.duration(to: $0) / .milliseconds(1))) }
            guard left ?? 1 > 0 else { throw SSHAgentError("it timed out") }
            let code = unsafe linux_wait_readable([raw, stop?.handle.raw ?? -1], 2, left ?? -1)
            let ready = try Kernel.checkShim(code, "wait for", "a socket")
            if ready & 2 != 0 { throw CancellationError() }
            if ready != 0 { return }
        }
    }
}
