// The listener of werf's lock API: the same for `weft synchronization` and for nodes.
import CommandSupport
import FoundationEssentials
package import LockServer
package import Logging
package import Settings
package import Transport

package enum LockListener {
    /// Binds it; plain HTTP, as werf's own server: whoever wants TLS puts a proxy before it.
    package static func bind(_ endpoint: Endpoint, _ leases: any LeaseKeeper, logger: Logger) async throws -> Listener {
        let service = LockService(leases, newID: newID) { news, lock in
            logger.log(
                level: news == .lost ? .warning : .debug, "\(news.rawValue)",
                metadata: ["client": "\(lock.client)", "lock": "\(lock.name)"])
        }
        // Of the two addresses of this name Go, and so werf's server, takes the older one.
        let host = endpoint.host == "localhost" ? "127.0.0.1" : endpoint.host
        do {
            return try await Listener.bind(
                address: host, port: endpoint.port, tls: nil, service: service, limits: limits, logger: logger)
        } catch TransportFailure.unreachable(let reason) {
            throw UsageError(
                "cannot serve locks at \(endpoint): the port is in use, or the address does not belong to this host "
                    + "(\(reason))")
        }
    }

    @Sendable package static func newID() -> String { UUID().uuidString.lowercased() }

    private static var limits: LinkLimits {
        var limits = LinkLimits.pages
        // One request at a time on each: of all builds of a site behind one address.
        limits.connectionsPerAddressMax = 1_000
        // Longer than werf keeps a connection that it has no use for (Go: 90 s): it never sends into one that is closed.
        limits.idleTimeMax = .seconds(120)
        return limits
    }
}
