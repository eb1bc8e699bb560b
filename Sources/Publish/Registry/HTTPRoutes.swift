// How a request reaches its server: by which proxy, and trusting which CAs.
import HTTPClient
import Synchronization
import TLS

struct HTTPRoutes: Sendable {
    let pool: ConnectionPool
    private let proxies: ProxySettings

    init(_ configuration: RegistryConfiguration) {
        proxies = configuration.proxies
        let tls = OriginTLS(configuration)
        pool = ConnectionPool(
            connectTimeout: configuration.timeouts.connect, connectionsPerHostMax: configuration.bounds.connectionsMax
        ) { tls.of($0) }
    }

    /// Nil without one.
    func proxy(for address: WebAddress, _ asked: Asked) throws(RegistryError) -> ClientRequest.Proxy? {
        guard let proxy = proxies.proxy(for: address) else { return nil }
        switch proxy.kind {
        case .http: return .http(host: proxy.host, port: proxy.port, authorization: proxy.authorization)
        case .socks: return .socks(host: proxy.host, port: proxy.port)
        case .unusable:
            throw RegistryError(
                .unusable, asked,
                reason: "the proxy in \(address.scheme.rawValue.uppercased())_PROXY is invalid",
                advice: "It has to be http://[USER:PASSWORD@]HOST:PORT or socks5://HOST:PORT; NO_PROXY lists hosts "
                    + "that bypass it.")
        }
    }
}

/// Origins share one set of CAs, but for those that have more in Docker's certs.d.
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
            let own = WebAddress(origin).map { configuration.certificates.ofDocker($0, configuration.logger) } ?? []
            let tls = (own.isEmpty ? known.shared : nil) ?? configuration.tls(adding: own)
            if own.isEmpty { known.shared = tls }
            known.origins[origin] = tls
            return tls
        }
    }
}
