// Whether a node could listen on the addresses of its config.
import Glibc
import Linux
import Settings

// Safety: the list of getaddrinfo(3) is read before it is freed, and options are passed for the length of the call only.

enum ListenCheck {
    static func run(_ settings: NodeSettings) -> CheckResult {
        var endpoints = [
            ("peers.listen", settings.peers?.listen), ("registry.listen", settings.registry.listen),
            ("locks.listen", settings.locks), ("metrics.listen", settings.metrics),
        ]
        if case .voters(_, let voter?) = settings.ledger {
            endpoints += [("ledger.listen", voter.listen), ("ledger.client", voter.client)]
        }
        let named = endpoints.compactMap { key, endpoint in endpoint.map { (key: key, endpoint: $0) } }
        var busy: [String] = []
        for (key, endpoint) in named {
            switch tryBinding(endpoint) {
            case .free: continue
            case .inUse: busy.append("\(endpoint) (`\(key)`)")
            case .unavailable(let reason):
                return .failed(
                    "ports", "cannot listen on \(endpoint): \(reason)", fix: "set `\(key)` to an address of this host")
            }
        }
        guard busy.isEmpty else {
            return .warning(
                "ports", "in use: " + busy.joined(separator: ", "),
                fix: "unless the node itself is running, free these ports or change them in the config")
        }
        return .ok("ports", "free: " + named.map { "\($0.endpoint)" }.joined(separator: ", "))
    }

    private enum Binding {
        case free, inUse
        case unavailable(String)
    }

    private static func tryBinding(_ endpoint: Endpoint) -> Binding {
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
