// Which HTTP client a request takes: direct or by a proxy, with the usual patience or with more.
import AsyncHTTPClient
import Logging
import NIOCore
import NIOHTTP1
import NIOSSL
import Synchronization

/// async-http-client has its proxy and its read timeout by client, so that there is one for each pair.
final class HTTPRoutes: Sendable {
    private struct Route: Hashable {
        /// Nil without a proxy.
        let proxied: WebAddress.Scheme?
        let isPatient: Bool
    }

    /// What requests asked for until now: to read the host's certificates takes longer than a build that has nothing to do.
    private struct Made {
        var tls: TLSConfiguration?
        var clients: [Route: HTTPClient] = [:]
        var isClosed = false
    }

    private let made = Mutex(Made())
    private let configuration: RegistryConfiguration
    private let proxies: ProxySettings
    /// With the authorities that Docker's folder has for an origin; nil where it has none.
    private let ownTLS = Mutex<[String: TLSConfiguration?]>([:])

    init(_ configuration: RegistryConfiguration) {
        self.configuration = configuration
        proxies = configuration.proxies
    }

    /// Nil once they are shut down.
    private func client(_ route: Route) -> HTTPClient? {
        made.withLock { made in
            guard !made.isClosed else { return nil }
            if let client = made.clients[route] { return client }
            let client = HTTPClient(
                eventLoopGroupProvider: .singleton, configuration: settings(route, tls(&made)))
            made.clients[route] = client
            return client
        }
    }

    private func tls(_ made: inout Made) -> TLSConfiguration {
        let tls = made.tls ?? configuration.tls
        made.tls = tls
        return tls
    }

    private func settings(_ route: Route, _ tls: TLSConfiguration) -> HTTPClient.Configuration {
        var settings = Self.settings(configuration)
        settings.tlsConfiguration = tls
        if route.isPatient {
            // That of writing runs on while an answer is awaited.
            let commit = TimeAmount(configuration.timeouts.commit)
            (settings.timeout.read, settings.timeout.write) = (commit, commit)
        }
        guard let scheme = route.proxied, let proxy = proxies.proxy(of: scheme) else { return settings }
        return Self.settings(settings, by: proxy, scheme)
    }

    private static func settings(_ configuration: RegistryConfiguration) -> HTTPClient.Configuration {
        var settings = HTTPClient.Configuration()
        // Blobs run beside each other on their own connections; one shared HTTP/2 connection would slow them.
        settings.httpVersion = .http1Only
        settings.redirectConfiguration = .disallow
        settings.decompression = .disabled
        settings.timeout.connect = TimeAmount(configuration.timeouts.connect)
        settings.timeout.read = TimeAmount(configuration.timeouts.idle)
        settings.timeout.write = TimeAmount(configuration.timeouts.idle)
        settings.connectionPool.retryConnectionEstablishment = false
        settings.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit = configuration.bounds.connectionsMax
        return settings
    }

    private static func settings(
        _ direct: HTTPClient.Configuration, by proxy: Proxy, _ scheme: WebAddress.Scheme
    ) -> HTTPClient.Configuration {
        var settings = direct
        let host = proxy.host.filter { !"[]".contains($0) }
        switch (proxy.kind, scheme) {
        case (.unusable, _): break
        case (.socks, _): settings.proxy = .socksServer(host: host, port: proxy.port)
        case (.http, .https):
            let authorization = proxy.authorization.map { value in
                HTTPClient.Authorization.basic(credentials: String(value.dropFirst("Basic ".count)))
            }
            settings.proxy = .server(host: host, port: proxy.port, authorization: authorization)
        case (.http, .http):
            // async-http-client would ask for a tunnel, which proxies refuse to other ports than 443.
            settings.http1_1ConnectionDebugInitializer = { WholeAddresses.add(to: $0) }
        }
        return settings
    }

    func shutdown() async throws {
        let clients = made.withLock { made in
            made.isClosed = true
            return made.clients.values
        }
        var failure: (any Error)?
        for client in clients {
            do { try await client.shutdown() } catch { failure = error }
        }
        if let failure { throw failure }
    }

    /// The client for `request`; `prepared` gets what the way there asks for.
    func client(
        for request: Request, _ prepared: inout HTTPClientRequest, _ asked: Asked
    ) throws(RegistryError) -> HTTPClient {
        let address = request.address
        let proxy = proxies.proxy(for: address)
        if let proxy {
            if proxy.kind == .unusable { throw Self.unusable(address.scheme, asked) }
            if proxy.kind == .http, address.scheme == .http { Self.forward(&prepared, address, by: proxy) }
        }
        if address.scheme == .https { prepared.tlsConfiguration = tls(for: address) }
        let route = Route(proxied: proxy.map { _ in address.scheme }, isPatient: request.endsUpload)
        guard let client = client(route) else {
            throw RegistryError(.unusable, asked, reason: "this client was shut down")
        }
        return client
    }

    private static func forward(_ prepared: inout HTTPClientRequest, _ address: WebAddress, by proxy: Proxy) {
        prepared.url = "http://\(proxy.host):\(proxy.port)\(address.target)"
        prepared.headers.replaceOrAdd(name: "Host", value: address.hostAndPort)
        if let authorization = proxy.authorization {
            prepared.headers.replaceOrAdd(name: "Proxy-Authorization", value: authorization)
        }
    }

    /// Nil: that of the client.
    private func tls(for address: WebAddress) -> TLSConfiguration? {
        let own: TLSConfiguration? = ownTLS.withLock { known in
            if let found = known[address.origin] { return found }
            let authorities = configuration.certificates.ofDocker(address, configuration.logger)
            var own: TLSConfiguration?
            if !authorities.isEmpty {
                own = made.withLock { tls(&$0) }
                own?.additionalTrustRoots.append(.certificates(authorities))
            }
            known.updateValue(own, forKey: address.origin)
            return own
        }
        return own
    }

    private static func unusable(_ scheme: WebAddress.Scheme, _ asked: Asked) -> RegistryError {
        RegistryError(
            .unusable, asked, reason: "the proxy that \(scheme.rawValue.uppercased())_PROXY names can't be used",
            advice: "It has to be http://[USER:PASSWORD@]HOST:PORT or socks5://HOST:PORT; "
                + "NO_PROXY names hosts that are reached without it.")
    }
}

/// Writes the whole address into the first line of a request, as a proxy wants it (RFC 9112 §3.2.2).
private final class WholeAddresses: ChannelOutboundHandler {
    typealias OutboundIn = HTTPClientRequestPart
    typealias OutboundOut = HTTPClientRequestPart

    /// Called on the channel's event loop.
    static func add(to channel: any Channel) -> EventLoopFuture<Void> {
        channel.eventLoop.makeCompletedFuture {
            let pipeline = channel.pipeline.syncOperations
            let encoder = try pipeline.handler(type: HTTPRequestEncoder.self)
            let position = ChannelPipeline.SynchronousOperations.Position.after(encoder)
            try pipeline.addHandler(WholeAddresses(), position: position)
        }
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        guard case .head(var head) = unwrapOutboundIn(data), let host = head.headers.first(name: "Host") else {
            context.write(data, promise: promise)
            return
        }
        head.uri = "http://" + host + head.uri
        context.write(wrapOutboundOut(.head(head)), promise: promise)
    }
}
