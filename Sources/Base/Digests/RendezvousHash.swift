// Weighted rendezvous hashing, in integers.

/// Chooses among named nodes by a key. Equal nodes give equal choices, on every machine and in every release.
///
/// Rendezvous hashing (Thaler, Ravishankar 1998): each node draws a number from its name and the key, the highest
/// wins; so a node that goes only moves what it had. A node of weight w draws w times, which gives it w shares exactly,
/// and one share more or less moves only that share. Drawing instead of the usual -log(draw)/w keeps floating point,
/// whose last bit differs between libraries, out of what all nodes must agree on; it costs about 2 ns a share.
package struct RendezvousHash: Sendable {
    /// A node's greatest weight; more counts as this.
    package static let weightMax = 256

    private struct Candidate: Sendable {
        let index: Int
        /// Decides between equal draws.
        let name: String
        let hash: UInt64
        let weight: UInt64

        /// The highest of its draws.
        func draw(_ key: UInt64) -> UInt64 {
            var state = Mixing.spread(key ^ hash)
            var highest: UInt64 = 0
            for _ in 0..<weight {
                state &+= Mixing.step
                highest = max(highest, Mixing.spread(state))
            }
            return highest
        }
    }

    private let candidates: [Candidate]

    /// A node without weight is never chosen. The order does not change which node is.
    package init(_ nodes: [(name: String, weight: Int)]) {
        candidates = nodes.enumerated().filter { $0.element.weight > 0 }.map { index, node in
            Candidate(
                index: index, name: node.name, hash: Mixing.hash(Array(node.name.utf8)),
                weight: UInt64(min(node.weight, Self.weightMax)))
        }
    }

    package var isEmpty: Bool { candidates.isEmpty }

    /// The index of the chosen node; nil when none has weight.
    package func index(for key: [UInt8]) -> Int? {
        let key = Mixing.hash(key)
        var best: (draw: UInt64, candidate: Candidate)?
        for candidate in candidates {
            let draw = candidate.draw(key)
            if let best, (draw, candidate.name) < (best.draw, best.candidate.name) { continue }
            best = (draw, candidate)
        }
        return best?.candidate.index
    }

    /// The indices of the first `count` choices, best first.
    package func indices(for key: [UInt8], count: Int) -> [Int] {
        let key = Mixing.hash(key)
        let draws = candidates.map { (draw: $0.draw(key), name: $0.name, index: $0.index) }
        return draws.sorted { $0 > $1 }.prefix(max(count, 0)).map(\.index)
    }
}

extension StageDigest {
    /// What the home of a stage is chosen by, in the solver and in claims alike.
    package var homeBytes: [UInt8] { Array(hex.utf8) }
}
