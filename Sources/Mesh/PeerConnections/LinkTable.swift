// Keeps the open connections to other nodes.
import MeshProtocol
import NodeState
import RPC
import Synchronization
import Transport

/// `LinkTable` holds at most one link for calls and one connection for bytes for each dialled address. One node may
/// be reached at several addresses. Both kinds are under one lock, so a lost link is removed together with its bytes.
final class LinkTable: Sendable {
    struct Linked: Sendable {
        let link: BodyLink
        let connection: PeerConnection
        let time: PeerTime?
        let madeAt = ContinuousClock.now
        var idle = IdleTimer()

        var name: String { link.peer.name }
    }

    private struct State {
        var calls: [PeerAddress: Linked] = [:]
        var streams: [PeerAddress: (connection: PeerConnection, idle: IdleTimer)] = [:]
    }

    private let state = Mutex(State())

    var links: [Linked] { state.withLock { Array($0.calls.values) } }

    var connections: [PeerConnection] {
        state.withLock { $0.calls.values.map(\.connection) + $0.streams.values.map(\.connection) }
    }

    func link(at address: PeerAddress) -> Linked? { state.withLock { $0.calls[address] } }

    /// Returns the link and restarts its idle time.
    func useLink(at address: PeerAddress) -> Linked? {
        state.withLock {
            $0.calls[address]?.idle.reset()
            return $0.calls[address]
        }
    }

    /// Returns the connection for bytes and restarts its idle time.
    func useStream(at address: PeerAddress) -> PeerConnection? {
        state.withLock {
            $0.streams[address]?.idle.reset()
            return $0.streams[address]?.connection
        }
    }

    func add(_ dialled: LinkDialer.Dialled) {
        state.withLock {
            $0.calls[dialled.address] = Linked(link: dialled.link, connection: dialled.connection, time: dialled.time)
        }
    }

    func add(stream: PeerConnection, at address: PeerAddress) {
        state.withLock { $0.streams[address] = (stream, IdleTimer()) }
    }

    /// Removes the link unless a newer one has replaced it, and closes the connection for bytes to its address.
    func remove(_ dialled: LinkDialer.Dialled) {
        state.withLock { state in
            guard state.calls[dialled.address]?.connection === dialled.connection else { return }
            state.calls[dialled.address] = nil
            state.streams.removeValue(forKey: dialled.address)?.connection.close()
        }
    }

    /// Takes one sample of each connection, and closes the idle ones.
    func closeIdle(of system: MeshSystem) {
        state.withLock { state in for link in removeIdle(from: &state, system) { system.leave(link, "idle") } }
    }

    private func removeIdle(from state: inout State, _ system: MeshSystem) -> [BodyLink] {
        state.streams = state.streams.compactMapValues { connection, idle in
            var idle = idle
            let traffic = connection.traffic
            // A connection closes with its last reference.
            return idle.isIdle(requests: traffic.openExchanges == 0 ? traffic.exchanges : nil)
                ? nil : (connection, idle)
        }
        return state.calls.compactMap { address, linked in
            guard state.calls[address]?.idle.isIdle(requests: system.finishedCalls(on: linked.link)) == true else {
                return nil
            }
            return state.calls.removeValue(forKey: address)?.link
        }
    }
}
