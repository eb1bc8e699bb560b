// Which node keeps the claims of a digest.
import Digests

/// The nodes that may be homes. Equal lists give equal homes, on every machine and in every release.
package struct Homes: Sendable {
    private let names: [NodeName]
    private let hash: RendezvousHash

    /// Without any node.
    package static var none: Homes { Homes([(name: NodeName, weight: Int)]()) }

    /// Weights are slots; nodes without any are no homes. The order does not matter.
    package init(_ nodes: some Sequence<(name: NodeName, weight: Int)>) {
        let nodes = Array(nodes)
        names = nodes.map(\.name)
        hash = RendezvousHash(nodes.map { (name: $0.name.text, weight: $0.weight) })
    }

    /// Those that are there, build, and don't drain.
    package init(_ members: some Sequence<Swim.Row>) {
        self.init(
            members.lazy.filter { $0.state.isPresent && !$0.card.isDraining }
                .map { (name: $0.name, weight: Int($0.card.slots)) })
    }

    package var isEmpty: Bool { hash.isEmpty }

    /// Nil when there is no node.
    package func home(of digest: [UInt8]) -> NodeName? { hash.index(for: digest).map { names[$0] } }

    /// The first homes of a digest, best first: who takes over when the first ones go.
    package func homes(of digest: [UInt8], count: Int) -> [NodeName] {
        hash.indices(for: digest, count: count).map { names[$0] }
    }
}
