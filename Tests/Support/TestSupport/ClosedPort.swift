// A loopback port that refuses connections, for tests of unreachable servers.
import Glibc

// Safety: the address is passed to system calls for the length of the call only.

package enum ClosedPort {
    /// This process keeps it bound and never listens, so no other server of the host can be behind it.
    package static let number: Int = {
        let file = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        let isBound = unsafe withUnsafeMutablePointer(to: &address) { address in
            unsafe address.withMemoryRebound(to: sockaddr.self, capacity: 1) { address in
                unsafe bind(file, address, length) == 0 && getsockname(file, address, &length) == 0
            }
        }
        precondition(isBound, "cannot bind a loopback port: errno \(errno)")
        return Int(UInt16(bigEndian: address.sin_port))
    }()
}
