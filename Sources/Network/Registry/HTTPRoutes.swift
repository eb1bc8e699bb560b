// How a request reaches its server: by which proxy, trusting which CAs, and with which client certificate.
import HTTPClient
import Images
import Synchronization
import TLS

/// Requests with different routes never share a connection.
struct Route: Hashable, Sendable {
    /// Who has named the server.
    enum Role: Hashable, Sendable {
        /// An image name or a URL.
        case registry
        /// This host's settings.
        case mirror
        /// On a node, a client whose steps have the host's network.
        case clientMirror
        /// On a node, a client whose steps are kept from some addresses. So is this request.
        case confinedMirror
    }

    var role = Role.registry
    var verifiesTLS = true
    /// On a node, how far the class of the client that has named a registry lets its requests go.
    var access = RegistryReach.Access.any
}

final class HTTPRoutes: Sendable {
    private struct Pool {
        let connections: ConnectionPool
        let tls: OriginTLS
    }

    private struct State {
        var pools: [Route: Pool] = [:]
        var isShutDown = false
    }

    private let configuration: RegistryConfiguration
    private let state = Mutex(State())

    init(_ configuration: RegistryConfiguration) { self.configuration = configuration }

    /// Throws `LinkFailure`, `RegistryError`, `CancellationError` and the errors of the request's content.
    func send(_ request: ClientRequest, to address: WebAddress, by route: Route, _ asked: Asked) async throws
        -> ClientResponse
    {
        var request = request
        request.proxy = try proxy(for: address, by: route, asked)
        request.addressFilter = filter(for: route)
        // With a proxy the filter sees the proxy's address, which is all that a step would have to reach. A target that is
        // written as an address is checked too.
        if request.proxy != nil, route.access != .any, request.addressFilter?(address.host, address.port) == false {
            throw RegistryError.outOfReach(asked, reason: "\(ClientFailure.blocked(address: address.host))")
        }
        guard let pool = pool(for: route) else {
            throw RegistryError(.unusable, asked, reason: "\(ClientFailure.shutDown)")
        }
        do {
            return try await pool.connections.send(request)
        } catch ClientFailure.blocked(let blocked) where route.access != .any {
            throw RegistryError.outOfReach(asked, reason: "\(ClientFailure.blocked(address: blocked))")
        } catch let failure as ClientFailure where failure.isPermanent {
            throw RegistryError(.unusable, asked, reason: "\(failure)")
        } catch let failure as ClientFailure where !Task.isCancelled {
            throw LinkFailure(
                failure, at: address, for: asked, proxy: configuration.proxies.name(for: address),
                certificates: pool.tls.known(at: address))
        } catch {
            throw try LinkFailure.from(error)
        }
    }

    func shutdown() async {
        let pools = state.withLock { state in
            state.isShutDown = true
            return state.pools.values
        }
        for pool in pools { await pool.connections.shutdown() }
    }

    private func filter(for route: Route) -> ClientRequest.AddressFilter? {
        guard route.role != .registry || route.access != .any, let filter = configuration.addressFilter else {
            return nil
        }
        let isConfined = route.role == .confinedMirror || route.access != .any
        return { address, port in
            let isLoopback = address == "::1" || WebAddress.isLoopback(address)
            return isLoopback && route.access == .confinedWithLoopback || filter(address, port, isConfined)
        }
    }

    private func pool(for route: Route) -> Pool? {
        state.withLock { state in
            if state.isShutDown { return nil }
            if let pool = state.pools[route] { return pool }
            let tls = OriginTLS(configuration, route)
            let connections = ConnectionPool(
                connectTimeout: configuration.timeouts.connect,
                connectionsPerHostMax: configuration.bounds.connectionsMax, tls: tls.settings)
            state.pools[route] = Pool(connections: connections, tls: tls)
            return state.pools[route]
        }
    }

    /// Nil without one.
    private func proxy(for address: WebAddress, by route: Route, _ asked: Asked) throws(RegistryError)
        -> ClientRequest.Proxy?
    {
        // A proxy resolves the name itself, so the address filter would not see where the request goes.
        if route.role == .confinedMirror, configuration.proxies.name(for: address) != nil {
            throw RegistryError(
                .unusable, asked, reason: "a client's mirror is not reached through the node's proxy",
                advice: "Name the mirror in the node's /etc/docker/daemon.json, or in its NO_PROXY.")
        }
        do {
            return try configuration.proxies.route(to: address)
        } catch {
            var failure = RegistryError(.unusable, asked, reason: error.reason, advice: InvalidProxy.advice)
            failure.failedStep = .proxy
            throw failure
        }
    }
}
