// Who probably holds what: on a node what gossip told it, for a client what a node says.
import Digests
package import Gossip
import MeshProtocol
package import NodeState
package import PeerConnections
import Tasks

package protocol ContentLocator: Sendable {
    /// Names of nodes, the nearest first, those that said so falsely before last; this node is left out.
    func holders(of name: HeldDigest) async -> [String]
    /// The node was asked for it, and had it or not.
    func note(_ name: HeldDigest, wasAt node: String, _ wasThere: Bool)
}

extension ContentLocator {
    /// `all` in the order in which they are worth asking: who is said to have it, also by `hints`, and the first
    /// `othersMax` of the rest.
    func order(
        _ all: [PeerLayers.Holder], for name: HeldDigest, hints: [String] = [], othersMax: Int
    ) async -> [PeerLayers.Holder] {
        let believed = await holders(of: name)
        let named =
            believed.compactMap { name in all.first { $0.name == name } }
            + all.filter { hints.contains($0.name) && !believed.contains($0.name) }
        return named + all.filter { !named.contains($0) }.prefix(othersMax)
    }
}

/// What this node heard.
package struct GossipLocator: ContentLocator {
    private let keeper: AvailabilityKeeper

    package init(_ keeper: AvailabilityKeeper) { self.keeper = keeper }

    package func holders(of name: HeldDigest) async -> [String] { await keeper.holders(of: name).map(\.text) }

    package func note(_ name: HeldDigest, wasAt node: String, _ wasThere: Bool) {
        guard let node = NodeName(node) else { return }
        keeper.tell(wasThere ? .truth(node) : .lie(node, name))
    }
}

/// What the first node that answers says; a client hears no gossip itself.
package struct RemoteLocator: ContentLocator {
    private let links: PeerLinks
    private let nodes: @Sendable () -> [PeerLayers.Holder]

    /// Nodes that are asked until one answers.
    private static let askedMax = 2

    package init(_ links: PeerLinks, nodes: @escaping @Sendable () -> [PeerLayers.Holder]) {
        self.links = links
        self.nodes = nodes
    }

    package func holders(of name: HeldDigest) async -> [String] {
        let answer = try? await firstAnswer(of: Array(nodes().prefix(Self.askedMax))) { [links] node in
            try await links.node(at: node.address).desk.availability(AvailabilityQuery(names: [name]))
        }
        return answer?.value?.holders.first?.nodes ?? []
    }

    /// Nodes are not told: none takes a client's word against another node.
    package func note(_ name: HeldDigest, wasAt node: String, _ wasThere: Bool) {}
}
