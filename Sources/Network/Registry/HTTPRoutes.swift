// How a request reaches its server: by which proxy, and trusting which CAs.
import HTTPClient
import Synchronization
import TLS

struct HTTPRoutes: Sendable {
    let pool: ConnectionPool
    /// Apart, so that no other request gets a connection whose certificate was not checked.
    let unverifiedPool: ConnectionPool
    private let proxies: ProxySettings

    init(_ configuration: RegistryConfiguration) {
        proxies = configuration.proxies
        pool = Self.pool(configuration)
        var unverified = configuration
        unverified.skipsTLSVerification = true
        unverifiedPool = Self.pool(unverified)
    }

    private static func pool(_ configuration: RegistryConfiguration) -> ConnectionPool {
        let tls = OriginTLS(configuration)
        return ConnectionPool(
            connectTimeout: configuration.timeouts.connect, connectionsPerHostMax: configuration.bounds.connectionsMax
        ) { tls.of($0) }
    }

    /// Nil without one.
    func proxy(for address: WebAddress, _ asked: Asked) throws(RegistryError) -> ClientRequest.Proxy? {
        do {
            return try proxies.route(to: address)
        } catch {
            throw RegistryError(.unusable, asked, reason: error.reason, advice: InvalidProxy.advice)
        }
    }
}

/// Origins share one set of CAs, but for nodes of the mesh and those that have more in Docker's certs.d.
private final class OriginTLS: Sendable {
    private struct Known {
        var shared: ClientTLS?
        var origins: [String: ClientTLS] = [:]
    }

    private let configuration: RegistryConfiguration
    private let known = Mutex(Known())

    init(_ configuration: RegistryConfiguration) { self.configuration = configuration }

    func of(_ origin: String) -> ClientTLS {
        known.withLock { known in
            if let tls = known.origins[origin] { return tls }
            let address = WebAddress(origin)
            let own = address.map { configuration.certificates.ofDocker($0, configuration.logger) } ?? []
            let isShared = own.isEmpty && configuration.identity?.names(address) != true
            let tls = (isShared ? known.shared : nil) ?? configuration.tls(at: address, adding: own)
            if isShared { known.shared = tls }
            known.origins[origin] = tls
            return tls
        }
    }
}
