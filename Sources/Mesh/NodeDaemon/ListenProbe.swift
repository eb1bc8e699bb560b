// Whether a node could listen on the addresses of its config.
import Glibc
import Linux
package import Settings

// Safety: the list of getaddrinfo(3) is read before it is freed, and options are passed for the length of the call only.

package struct ListenProbe {
    package enum Outcome: Equatable {
        case free, inUse
        case unavailable(String)
    }

    /// The config key that names the address.
    package let key: String
    package let endpoint: Endpoint
    package let outcome: Outcome

    /// Binds each address once, and closes it again.
    package static func all(of settings: NodeSettings) -> [ListenProbe] {
        var endpoints = [
            ("peers.listen", settings.peers?.listen), ("registry.listen", settings.registry.listen),
            ("locks.listen", settings.locks), ("metrics.listen", settings.metrics),
            ("dashboard.listen", settings.dashboard.flatMap { $0.isRequired ? $0.listen : nil }),
        ]
        if case .voters(_, let voter?) = settings.ledger {
            endpoints += [("ledger.listen", voter.listen), ("ledger.client", voter.client)]
        }
        return endpoints.compactMap { key, endpoint in
            endpoint.map { ListenProbe(key: key, endpoint: $0, outcome: tryBinding($0)) }
        }
    }

    package static func tryBinding(_ endpoint: Endpoint) -> Outcome {
        var hints = unsafe addrinfo()
        unsafe hints.ai_socktype = CInt(SOCK_STREAM.rawValue)
        var list: UnsafeMutablePointer<addrinfo>? = nil
        let code = unsafe getaddrinfo(endpoint.host, String(endpoint.port), &hints, &list)
        guard code == 0, let address = unsafe list?.pointee else {
            return .unavailable(unsafe String(cString: gai_strerror(code)))
        }
        defer { unsafe freeaddrinfo(list) }
        let descriptor = unsafe socket(address.ai_family, address.ai_socktype, address.ai_protocol)
        guard descriptor >= 0 else { return .unavailable(SystemError.text(errno)) }
        defer { close(descriptor) }
        // As the node does: connections in TIME_WAIT do not count.
        var isOn: CInt = 1
        _ = unsafe setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &isOn, socklen_t(MemoryLayout<CInt>.size))
        guard unsafe bind(descriptor, address.ai_addr, address.ai_addrlen) != 0 else { return .free }
        return errno == EADDRINUSE ? .inUse : .unavailable(SystemError.text(errno))
    }
}
