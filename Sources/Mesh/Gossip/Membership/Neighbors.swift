// Chooses the few peers that a node gossips with, so that its connections do not grow with the mesh.
import Digests

/// The members lie on three rings, each in the order of another hash of their names. A node's neighbors are the next member
/// in both directions of each ring. The relation is symmetric, the graph is connected, and its diameter is logarithmic (Law,
/// Siu 2003). A member that joins or leaves changes only the neighbors of its own neighbors.
package struct Neighbors: Sendable {
    /// With no more peers than this, all of them are neighbors.
    package static let countMax = 6

    private let own: UInt64
    /// For each ring and direction, the distance to the next peer.
    private var gaps = [UInt64](repeating: .max, count: countMax)

    /// - Parameter peers: `NodeName.stableHash` of the other members.
    package init(of own: NodeName, among peers: [UInt64]) {
        self.own = own.stableHash
        guard peers.count > Self.countMax else { return }
        for side in gaps.indices { gaps[side] = peers.reduce(.max) { min($0, distance(to: $1, side)) } }
    }

    /// Also true of a node that was not among the peers and would have been chosen.
    package func contains(_ peer: UInt64) -> Bool { gaps.indices.contains { distance(to: peer, $0) <= gaps[$0] } }

    private func distance(to peer: UInt64, _ side: Int) -> UInt64 {
        let salt = Mixing.step &* UInt64(side / 2)
        let clockwise = Mixing.spread(peer &+ salt) &- Mixing.spread(own &+ salt)
        return side.isMultiple(of: 2) ? clockwise : 0 &- clockwise
    }
}
