// A client's connections to the nodes that relay for it.
import NodeState
import RPC
import Synchronization
import Tasks
import Transport

/// Each has its own connections, so that layers do not delay RPCs.
enum TrafficKind: Sendable { case calls, bytes }

final class RelayPool: Sendable {
    /// Half of the streams that a node allows on one connection.
    private static let tunnelsPerConnection = 128
    /// Further connections to an entry address that refuses one.
    private static let retriesMax = 3

    private struct State {
        /// One that is replaced closes with its last tunnel.
        var current: [TrafficKind: (relay: NodeConnection, tunnels: Int)] = [:]
        var entries: [PeerAddress]
    }

    private let connector: NodeConnector
    private let gate = SingleFlight<TrafficKind>()
    private let state: Mutex<State>

    init(_ connector: NodeConnector, entries: [PeerAddress]) {
        self.connector = connector
        state = Mutex(State(entries: entries))
    }

    func connect(to address: PeerAddress, for kind: TrafficKind) async throws -> NodeConnection {
        let relay = try await gate.run(kind) { try await self.relay(for: kind, to: address) }
        do { return try await connector.connect(to: address, through: relay) } catch {
            // The fault may be the relay's, and the next connection may reach another.
            state.withLock { state in
                guard state.current[kind]?.relay.connection === relay.connection else { return }
                state.current[kind] = nil
                state.entries = Array(state.entries.dropFirst() + state.entries.prefix(1))
            }
            throw error
        }
    }

    private func relay(for kind: TrafficKind, to target: PeerAddress) async throws -> NodeConnection {
        let (current, entries) = state.withLock { state in
            state.current[kind]?.tunnels += 1
            return (state.current[kind], state.entries.filter { $0 != target })
        }
        if let current, current.tunnels <= Self.tunnelsPerConnection, connector.isUsable(current.relay) {
            return current.relay
        }
        let (found, failures) = try await firstAnswer(of: entries) { try await self.enter(at: $0) }
        guard let found else {
            let reasons = failures.map { "\($0)" }.joined(separator: "; ")
            if let rejection = MeshOutage.rejection(in: failures) {
                throw TransientNodeError(reasons, rejection: rejection)
            }
            throw TransportFailure.unreachable("no relay: " + reasons)
        }
        state.withLock { $0.current[kind] = (found, 1) }
        return found
    }

    /// A load balancer keeps a dead backend for a while, and the next connection may reach another.
    private func enter(at entry: PeerAddress) async throws -> NodeConnection {
        for _ in 0..<Self.retriesMax {
            do { return try await connector.enter(at: entry) } catch TransportFailure.absent {}
        }
        return try await connector.enter(at: entry)
    }
}
