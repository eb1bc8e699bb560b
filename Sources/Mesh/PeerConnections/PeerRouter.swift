// Chooses how a node is reached: directly, at an entry address such as a load balancer's, or through a relay.
import NodeState
import Synchronization
import Tasks
import Transport

/// Each connection to an entry address may reach another node, so links are kept by the addresses that nodes advertise.
final class PeerRouter: Sendable {
    private enum Route: Equatable {
        /// Final: a node that stops answering there is lost.
        case direct
        /// An entry address that is in the node's certificate: a refusal there means that the node is gone.
        case secondAddress(PeerAddress)
        case entry(PeerAddress)
        case relay
    }

    private struct State {
        /// By entry address: that of the node which answered there last.
        var aliases: [PeerAddress: PeerAddress] = [:]
        var routes: [PeerAddress: Route] = [:]
        /// Opened by `resolve`, for the next `connect`.
        var spares: [PeerAddress: NodeConnection] = [:]
        /// The same connections, for as long as they are in use.
        var opened: [PeerAddress: WeakConnection] = [:]
        var announced: [PeerAddress] = []
    }

    private struct WeakConnection {
        weak var connection: PeerConnection?
    }

    /// Of a direct TCP connection over the relay, since firewalls drop packets silently; less where it has lost before.
    private static let headStart = Duration.milliseconds(100)
    private static let shortHeadStart = Duration.milliseconds(10)
    /// Of one that is in its TLS handshake.
    private static let handshakeHeadStart = Duration.seconds(2)

    let connector: NodeConnector
    private let entries: [PeerAddress]
    private let relays: RelayPool
    private let state = Mutex(State())

    /// - Parameter entries: empty: every connection is direct.
    init(_ connector: NodeConnector, entries: [PeerAddress]) {
        self.connector = connector
        self.entries = entries
        relays = RelayPool(connector, entries: entries)
    }

    /// Nil for an entry address that needs `resolve`.
    func resolved(_ address: PeerAddress) -> PeerAddress? {
        entries.contains(address) ? state.withLock { $0.aliases[address] } : address
    }

    func resolvedConnection(to address: PeerAddress) -> PeerConnection? {
        state.withLock { $0.opened[address]?.connection }
    }

    /// Some members, as a node at an entry address has named them.
    var announced: [PeerAddress] { state.withLock { $0.announced } }

    func isIndirect(_ address: PeerAddress) -> Bool {
        switch state.withLock({ $0.routes[address] }) {
        case .entry, .relay: true
        case .direct, .secondAddress, nil: false
        }
    }

    func resolve(_ entry: PeerAddress) async throws -> PeerAddress {
        let node = try await race(to: entry, for: .calls) { [connector] in
            try await connector.enter(at: entry, connected: $0)
        }
        state.withLock { state in
            state.aliases[entry] = node.address
            state.aliases[node.address] = node.address
            state.spares[node.address] = node
            if !node.members.isEmpty { state.announced = Array(node.members.prefix(RelayService.announcedMax)) }
            state.opened[node.address] = WeakConnection(connection: node.connection)
        }
        return node.address
    }

    func connect(to address: PeerAddress, for kind: TrafficKind) async throws -> NodeConnection {
        let (spare, route) = state.withLock { ($0.spares.removeValue(forKey: address), $0.routes[address]) }
        if let spare, connector.isUsable(spare) { return spare }
        var entryFailure: (any Error)?
        switch route {
        case .entry(let entry), .secondAddress(let entry):
            do {
                let node = try await connector.enter(at: entry)
                if node.address == address { return node }
            } catch { if route == .secondAddress(entry) { entryFailure = error } }
        case .direct, .relay, nil: break
        }
        do {
            if entries.isEmpty || route == .direct { return try await connector.connect(to: address) }
            return try await race(to: address, for: kind) { [connector] in
                try await connector.connect(to: address, connected: $0)
            }
        } catch {
            state.withLock { $0.aliases = $0.aliases.filter { $0.key == address || $0.value != address } }
            throw entryFailure ?? error
        }
    }

    private func race(
        to address: PeerAddress, for kind: TrafficKind,
        direct: @escaping @Sendable (_ connected: @Sendable () -> Void) async throws -> NodeConnection
    ) async throws -> NodeConnection {
        let wasIndirect = isIndirect(address)
        let start = ContinuousClock.now
        let isInHandshake = Mutex(false)
        let routes: [Route] = entries == [address] ? [.direct] : [.direct, .relay]
        let (first, failures) = try await firstAnswer(
            of: routes, alone: wasIndirect ? Self.shortHeadStart : Self.headStart
        ) { [relays] route -> (node: NodeConnection, route: Route) in
            guard route == .relay else {
                defer { isInHandshake.withLock { $0 = false } }
                let node = try await direct { isInHandshake.withLock { $0 = true } }
                guard node.address != address else { return (node, .direct) }
                return (node, node.isCertified(for: address) ? .secondAddress(address) : .entry(address))
            }
            while isInHandshake.withLock({ $0 }), start.duration(to: .now) < Self.handshakeHeadStart {
                try await Task.sleep(for: Self.shortHeadStart)
            }
            let left = PeerTimeouts.connectTimeMax - start.duration(to: .now)
            return try await Deadline.within(left, otherwise: TransportFailure.deadlineExceeded) {
                (try await relays.connect(to: address, for: kind), route)
            }
        }
        guard let first else {
            // Where the direct route has never worked, its failure says nothing about the node.
            let isRelayAtFault = (failures.last as? RelayRefusal)?.isOfMember == true
            throw (wasIndirect || isRelayAtFault ? failures.last : failures.first) ?? CancellationError()
        }
        state.withLock { $0.routes[first.node.address] = first.route }
        return first.node
    }
}
