// Decides which layers and files a job with a scope may read on this node (Scopes.md#layers-and-files).
package import BlobStore
package import Digests
import Fetching
package import Linux
package import MeshProtocol
import NodeState
package import PeerConnections
package import RPC
package import Stages
import Tasks

/// A scope may read what it has sent, what was built for it or given to it as a cache hit, and what a registry gives to
/// anybody. Each node lists what it has seen of that, and asks its peers for the rest.
package final class ScopeAccess: Sendable {
    private static let publicList = "public"
    /// Peers that are asked beside those that a request names.
    private static let askedMax = 8
    private static let timeout = Duration.seconds(2)

    private let lists: AccessLists
    private let links: PeerLinks
    private let threads: BlockingThreads
    private let nodes: @Sendable () -> [PeerLayers.Holder]
    private let scope: @Sendable (_ partition: String) -> StepScope

    /// - Parameter nodes: the live peers, nearest first.
    package init(
        in store: Store, links: PeerLinks, threads: BlockingThreads,
        nodes: @escaping @Sendable () -> [PeerLayers.Holder],
        scope: @escaping @Sendable (_ partition: String) -> StepScope
    ) {
        lists = AccessLists(in: store)
        self.links = links
        self.threads = threads
        self.nodes = nodes
        self.scope = scope
    }

    /// Nil for a peer without a scope, which may read everything.
    package func reader(for peer: PeerIdentity?) -> Reader? {
        guard let peer, !peer.scope.isEmpty else { return nil }
        return reader(in: CachePartition(buildClass: peer.classes.first ?? "", scope: peer.scope))
    }

    package func reader(in partition: CachePartition) -> Reader? {
        partition.isScoped ? Reader(access: self, scope: scope(partition.name)) : nil
    }

    /// Answers a peer's query with `accessLists`.
    package func answer(_ query: NeedsQuery) -> Lacking {
        Lacking(objects: lists.missing(query.objects, in: query.accessLists), layers: [])
    }

    /// Called for a layer that a registry has given this node without credentials.
    package func notePublic(_ diffID: BlobDigest) { lists.add([diffID], to: Self.publicList) }

    /// A peer that fails confirms nothing.
    private func unconfirmed(_ digests: [BlobDigest], in names: [String], hints: [String]) async -> Set<BlobDigest> {
        let all = nodes()
        let asked =
            all.filter { hints.contains($0.name) } + all.filter { !hints.contains($0.name) }.prefix(Self.askedMax)
        return await withTaskGroup(of: [BlobDigest]?.self) { group in
            for node in asked { group.addTask { try? await self.ask(node, for: digests, in: names) } }
            var open = Set(digests)
            while !open.isEmpty, let answer = await group.next() {
                if let answer { open.formIntersection(answer) }
            }
            group.cancelAll()
            return open
        }
    }

    private func ask(_ node: PeerLayers.Holder, for digests: [BlobDigest], in names: [String]) async throws
        -> [BlobDigest]
    {
        try await Deadline.within(Self.timeout, otherwise: CancellationError()) { [links] in
            let desk = try await links.node(at: node.address).desk
            var query = NeedsQuery(objects: digests, layers: [])
            query.accessLists = names
            return try await desk.lacking(query).objects
        }
    }

    /// One scope's view.
    package struct Reader: Sendable {
        fileprivate let access: ScopeAccess
        fileprivate let scope: StepScope

        private static func checkout(of partition: String) -> String { "checkout " + partition }

        /// Those of the layers, blobs or files that the scope may not read.
        ///
        /// - Parameter hints: nodes that probably know of them.
        @concurrent package func unreadable(_ digests: [BlobDigest], hints: [String] = []) async -> Set<BlobDigest> {
            let names =
                [scope.partition] + scope.protected.map(Self.checkout) + scope.trusted + [ScopeAccess.publicList]
            return await withTaskExecutorPreference(access.threads) {
                let unknown = access.lists.missing(digests, in: names)
                guard !unknown.isEmpty else { return [] }
                let open = await access.unconfirmed(unknown, in: names, hints: hints)
                grant(unknown.filter { !open.contains($0) })
                return open
            }
        }

        package func grant(_ digests: [BlobDigest]) { access.lists.add(digests, to: scope.partition) }

        /// Lets reviews name the files of a protected ref's checkout, so that they send only those that they have changed.
        package func shareCheckout(_ files: [BlobDigest]) {
            guard CachePartition(name: scope.partition).isProtected else { return }
            access.lists.add(files, to: Self.checkout(of: scope.partition))
        }
    }
}
