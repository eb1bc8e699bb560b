// Keeps a node's current view of the mesh.
package import Claims
package import Gossip
package import MeshProtocol
import Synchronization

/// `DeniedNodes` tells which nodes are revoked.
package protocol DeniedNodes: Sendable {
    /// Why the certificate (DER) of a node is refused; nil when it is not.
    func refusal(of certificate: [UInt8]) -> String?
    /// Calls `listener` after each change; it returns soon.
    func hear(_ listener: @escaping @Sendable () -> Void)
}

/// `MeshView` is a copy of the membership that any thread can read without waiting for gossip. A revoked node leaves
/// its lists as soon as the revocation is known.
package final class MeshView: Sendable {
    private struct State {
        /// All that membership knows; whoever is denied is nobody for others.
        var rows: [String: Swim.Row] = [:]
        var denied: Set<String> = []
        /// Grows when homes may have moved.
        var number: UInt64 = 1
        var homes: Homes?
        var peers: [Holdings.Peer]?
        var neighbors: Set<String> = []
        /// The shortest round trip of a dial, in microseconds. Probes keep only those of neighbors current.
        var dialed: [String: Int] = [:]

        var seen: [Swim.Row] { rows.values.filter { !denied.contains($0.name.text) } }

        func seen(_ name: String) -> Swim.Row? { denied.contains(name) ? nil : rows[name] }

        mutating func moveHomes() {
            number = number + 1
            homes = nil
            peers = nil
        }

        /// Round trips within the own zone, and behind them those to others.
        func distance(to row: Swim.Row, from own: String) -> Int {
            let isNear = rows[own].map { $0.card.zone == row.card.zone } ?? true
            let probed = row.roundTripMicroseconds
            let dialed = dialed[row.name.text]
            let measured = neighbors.contains(row.name.text) ? probed ?? dialed : dialed ?? probed
            let time = min(measured ?? MeshView.unmeasured, MeshView.farthest)
            return isNear ? time : MeshView.farthest + 1 + time
        }
    }

    /// Microseconds assumed for a node that was not measured: it ranks after those in the LAN, and before distant ones.
    private static let unmeasured = 10_000
    /// The greatest round trip in microseconds: an hour.
    private static let farthest = 3_600_000_000

    private let own: String
    private let denied: (any DeniedNodes)?
    private let state = Mutex(State())

    /// - Parameter denied: who falls out of this view, as soon as that is known.
    package init(own: String, denied: (any DeniedNodes)? = nil) {
        self.own = own
        self.denied = denied
        denied?.hear { [weak self] in self?.leaveOutDenied() }
    }

    package func note(_ row: Swim.Row) {
        state.withLock { state in
            let isDenied = denied?.refusal(of: row.card.key) != nil
            let before = state.rows.updateValue(row, forKey: row.name.text)
            let wasDenied = state.denied.contains(row.name.text)
            if isDenied { state.denied.insert(row.name.text) } else { state.denied.remove(row.name.text) }
            state.peers = nil
            if before?.weight != row.weight || wasDenied != isDenied { state.moveHomes() }
        }
    }

    /// All that are known by now: with new round trips, and without those that were forgotten.
    package func refresh(_ rows: [Swim.Row]) {
        state.withLock { state in
            state.rows = Dictionary(rows.map { ($0.name.text, $0) }) { $1 }
            state.denied = state.denied.filter { state.rows[$0] != nil }
            state.dialed = state.dialed.filter { state.rows[$0.key] != nil }
            state.peers = nil
        }
    }

    @Sendable package func note(roundTrip: Duration, to node: String) {
        state.withLock { $0.dialed[node] = min($0.dialed[node] ?? .max, Int(roundTrip / .microseconds(1))) }
    }

    private func leaveOutDenied() {
        state.withLock { state in
            state.denied = Set(state.rows.filter { denied?.refusal(of: $0.value.card.key) != nil }.keys)
            state.moveHomes()
        }
    }

    /// Who is the home of what.
    package var homes: ClaimKeeper.View {
        state.withLock { state in
            let homes = state.homes ?? Homes(state.seen)
            state.homes = homes
            return ClaimKeeper.View(number: state.number, homes: homes)
        }
    }

    package var rows: [Swim.Row] {
        state.withLock { $0.seen }.sorted { $0.name < $1.name }
    }

    /// Peers that are there, nearest first: those of the own zone, then the others, each by measured round trips.
    package var nearest: [NodePlace] {
        state.withLock { state in
            state.seen.filter { $0.state.isPresent && $0.name.text != own }
                .map { (distance: state.distance(to: $0, from: own), row: $0) }
        }
        .sorted { ($0.distance, $0.row.name) < ($1.distance, $1.row.name) }
        .compactMap { distance, row in
            PeerAddress(row.card.peerAddress).map {
                NodePlace(name: row.name.text, address: $0, isFar: distance > Self.farthest)
            }
        }
    }

    /// Those that are there, this node left out, as availability knows them.
    package var peers: [Holdings.Peer] {
        state.withLock { peers(in: &$0) }
    }

    /// The peers to which gossip keeps a connection.
    package var neighbors: [PeerAddress] {
        state.withLock { state in peers(in: &state).map(\.name.text).filter(state.neighbors.contains) }.compactMap(
            address)
    }

    private func peers(in state: inout State) -> [Holdings.Peer] {
        if let peers = state.peers { return peers }
        let peers = state.seen.filter { $0.state.isPresent && $0.name.text != own }
            .map { Holdings.Peer(name: $0.name, key: $0.card.key) }.sorted { $0.name < $1.name }
        let alive = state.seen.filter { $0.state == .alive && $0.name.text != own }.map(\.name.stableHash)
        let chosen = NodeName(own).map { Neighbors(of: $0, among: alive) }
        state.neighbors = Set(peers.filter { chosen?.contains($0.name.stableHash) == true }.map(\.name.text))
        state.peers = peers
        return peers
    }

    /// Smaller is nearer: by zone, then by the time there and back.
    package func distance(to node: NodeName) -> Int {
        state.withLock { state in state.seen(node.text).map { state.distance(to: $0, from: own) } } ?? .max
    }

    /// Who is dead is not called: its silence would take its time.
    func isPresent(_ name: String) -> Bool { state.withLock { $0.seen(name)?.state.isPresent == true } }

    /// DER; also of a node that is revoked.
    package func certificate(of name: String) -> [UInt8]? { state.withLock { $0.rows[name]?.card.key } }

    package func address(of name: String) -> PeerAddress? {
        state.withLock { $0.seen(name) }.flatMap { PeerAddress($0.card.peerAddress) }
    }
}

extension Swim.Row {
    /// What its share of homes depends on.
    fileprivate var weight: UInt32 { state.isPresent && !card.isDraining ? card.slots : 0 }
}

extension MemberRow {
    package init(_ row: Swim.Row) {
        let state: State =
            switch row.state {
            case .alive: .alive
            case .suspect: .suspect
            case .dead: .dead
            case .left: .left
            }
        self.init(
            name: row.name.text, peerAddress: row.card.peerAddress, zone: row.card.zone, state: state,
            incarnation: row.incarnation, slots: Int(row.card.slots), isDraining: row.card.isDraining)
    }
}
