// Files of contexts from other nodes, so that a client sends only what nobody has.
package import BlobStore
package import Digests
import HTTPMessages
import HTTPTypes
import MeshProtocol
import NodeState
package import PeerConnections
import RPC
import Transport

package struct PeerContexts: Sendable {
    private let store: Store
    private let links: PeerLinks
    private let nodes: @Sendable () -> [PeerLayers.Holder]
    private let expected = ExpectedFiles()

    /// Peers that are asked beside those of whom it is known that they have something.
    private static let askedMax = 8
    /// A peer only has to look at its disk: one that says nothing for so long is passed over.
    private static let answerTimeMax = Duration.seconds(4)

    /// - Parameter nodes: those that live, nearest first.
    package init(store: Store, links: PeerLinks, nodes: @escaping @Sendable () -> [PeerLayers.Holder]) {
        self.store = store
        self.links = links
        self.nodes = nodes
    }

    /// Fetches what peers have, and gives the rest. A peer that fails counts as having nothing.
    ///
    /// - Parameters:
    ///   - takers: the nodes that were sent some of the files. They are asked first.
    ///   - sender: the build that sends the rest, if it is known.
    package func bring(_ wanted: [BlobDigest], takers: [String], sender: String = "") async -> [BlobDigest] {
        var missing = sender.isEmpty ? wanted : await expected.claim(wanted, for: sender, in: .init(of: store.blobs))
        let all = nodes()
        let others = all.filter { !takers.contains($0.name) }.prefix(Self.askedMax)
        for holder in all.filter({ takers.contains($0.name) }) + others where !missing.isEmpty {
            guard let lacked = try? await ask(holder, for: missing), lacked.count < missing.count else { continue }
            let there = Set(missing).subtracting(lacked)
            _ = try? await FileDownload(from: holder.address, over: links, into: store).fetch(
                missing.filter(there.contains))
            missing = store.blobs.missing(of: missing)
        }
        return missing
    }

    private func ask(_ holder: PeerLayers.Holder, for wanted: [BlobDigest]) async throws -> [BlobDigest] {
        try await CallTimeout.$current.withValue(Self.answerTimeMax) {
            try await links.node(at: holder.address).desk.lacking(NeedsQuery(objects: wanted, layers: [])).objects
        }
    }
}
