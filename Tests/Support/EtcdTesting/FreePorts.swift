// Ports of loopback that nobody listens on, below those that the kernel gives to whoever connects.
import Glibc
import Synchronization

enum FreePorts {
    struct NoneLeft: Error {}

    private static let range: Range<UInt16> = 21_000..<32_000
    private static let next = Mutex(UInt16.random(in: range))

    /// No other test gets them, in this process or in another, while this process lives.
    static func draw(_ count: Int) throws -> [UInt16] {
        var ports: [UInt16] = []
        for _ in 0..<range.count where ports.count < count {
            let port = next.withLock { next in
                next = next + 1 < range.upperBound ? next + 1 : range.lowerBound
                return next
            }
            if reserve(port) { ports.append(port) }
        }
        guard ports.count == count else { throw NoneLeft() }
        return ports
    }

    /// The UDP port of the same number stays bound: the TCP port is unbound until its server starts, and while that restarts.
    private static func reserve(_ port: UInt16) -> Bool {
        guard let probe = bound(port, SOCK_STREAM) else { return false }
        close(probe)
        return bound(port, SOCK_DGRAM) != nil
    }

    private static func bound(_ port: UInt16, _ type: __socket_type) -> Int32? {
        let file = socket(AF_INET, Int32(type.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard file >= 0 else { return nil }
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = port.bigEndian
        address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        let isBound = unsafe withUnsafePointer(to: &address) { address in
            unsafe address.withMemoryRebound(to: sockaddr.self, capacity: 1) { address in
                unsafe bind(file, address, socklen_t(MemoryLayout<sockaddr_in>.size)) == 0
            }
        }
        if !isBound { close(file) }
        return isBound ? file : nil
    }
}
