// Resolves each host name on a thread of its own. NIO queues all lookups of a loop, so one that hangs would stall every connect.
import Dispatch
import Glibc
import NIOCore
import NIOPosix
import Synchronization

// Safety: the list of getaddrinfo(3) is read, by each entry's family, before it is freed.

struct HostResolver: Resolver, Sendable {
    /// By host and port: retries share a lookup that hangs.
    private static let running = Mutex<[String: EventLoopFuture<[SocketAddress]>]>([:])

    /// Empty when the lookup fails.
    private let addresses: EventLoopFuture<[SocketAddress]>

    init(host: String, port: Int) {
        let key = "\(host) \(port)"
        let loop = MultiThreadedEventLoopGroup.singleton.any()
        if let numeric = try? SocketAddress(ipAddress: host, port: port) {
            addresses = loop.makeSucceededFuture([numeric])
            return
        }
        addresses = Self.running.withLock { running in
            let lookup =
                running[key]
                ?? DispatchQueue(label: "resolver").asyncWithFuture(eventLoop: loop) {
                    defer { Self.running.withLock { $0[key] = nil } }
                    return Self.lookUp(host, port)
                }
            running[key] = lookup
            return lookup
        }
    }

    func initiateAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> { results(of: .inet) }
    func initiateAAAAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> { results(of: .inet6) }
    func cancelQueries() {}

    private func results(of family: NIOBSDSocket.ProtocolFamily) -> EventLoopFuture<[SocketAddress]> {
        // `any()` is the calling loop.
        addresses.hop(to: MultiThreadedEventLoopGroup.singleton.any()).map { $0.filter { $0.protocol == family } }
    }

    private static func lookUp(_ host: String, _ port: Int) -> [SocketAddress] {
        var hints = unsafe addrinfo()
        unsafe hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var list: UnsafeMutablePointer<addrinfo>?
        guard unsafe getaddrinfo(host, String(port), &hints, &list) == 0 else { return [] }
        defer { unsafe freeaddrinfo(list) }
        var found: [SocketAddress] = []
        var next = unsafe list
        while let entry = unsafe next?.pointee, let raw = unsafe UnsafeRawPointer(entry.ai_addr) {
            unsafe next = entry.ai_next
            switch unsafe entry.ai_family {
            case AF_INET: found.append(SocketAddress(unsafe raw.load(as: sockaddr_in.self), host: host))
            case AF_INET6: found.append(SocketAddress(unsafe raw.load(as: sockaddr_in6.self), host: host))
            default: break
            }
        }
        return found
    }
}
