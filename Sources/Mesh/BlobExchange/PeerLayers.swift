// Fetches layers from other nodes.
package import BlobStore
package import Digests
import Fetching
import Gossip
package import Images
package import Linux
package import Logging
import MeshProtocol
package import NodeState
package import PeerConnections
import RPC
package import Reports
package import Stages
import Synchronization
import Transport

/// `PeerLayers` asks the likeliest holder of a layer first, and resumes at the next one if a transfer breaks off. It checks
/// all bytes against their digests, and asks a node that sent wrong ones last.
package final class PeerLayers: LayersElsewhere {
    package typealias Holder = NodePlace

    /// A smaller blob comes in order from one holder.
    package static let splitBytesMin: Int64 = 16 << 20
    /// Hints are kept for this many layers.
    private static let hintsMax = 8_192
    /// At most this many peers are asked beyond the known holders of a layer.
    private static let askedMax = 16

    let store: Store
    let links: PeerLinks
    let threads: BlockingThreads
    let nodes: @Sendable () -> [Holder]
    let beliefs: any ContentLocator
    let distrust: PeerPenalties
    let logger: Logger
    let blobs: PeerBlobs
    private let isOfClient: Bool
    /// For each diff ID, these are the nodes that built or fetched the layer for a build, as that build reports.
    private let hints = Mutex(BoundedCache<BlobDigest, [String]>(capacity: PeerLayers.hintsMax))

    /// - Parameters:
    ///   - nodes: the live nodes, nearest first.
    ///   - beliefs: which of them hold what, as gossip has it.
    ///   - distrust: the peers that sent wrong bytes to any part of this process.
    ///   - atOnce: how many layers are fetched at once. Sending has no limit: a node that queued requests would look slow.
    package init(
        store: Store, links: PeerLinks, threads: BlockingThreads, nodes: @escaping @Sendable () -> [Holder],
        beliefs: any ContentLocator, distrust: PeerPenalties, atOnce: Int = .max, isOfClient: Bool = false,
        logger: Logger
    ) {
        self.isOfClient = isOfClient
        self.store = store
        self.links = links
        self.threads = threads
        self.nodes = nodes
        self.beliefs = beliefs
        self.distrust = distrust
        self.logger = logger
        blobs = PeerBlobs(
            store: store, links: links, threads: threads, nodes: nodes, beliefs: beliefs, distrust: distrust,
            turns: Admission(slots: atOnce), logger: logger)
    }

    /// These blobs are being fetched in parts, which other fetchers may request.
    package var arriving: ArrivingBlobs { blobs.arriving }

    package var fetchedBytes: Int64 { blobs.fetched.total }

    package func note(_ names: [String], have diffID: BlobDigest) {
        guard !names.isEmpty else { return }
        hints.withLock { $0[diffID] = names }
    }

    package func bring(
        _ layer: LayerID, report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> Bool {
        try await ask(await holders(of: layer.diffID), for: HeldDigest(layer: layer.diffID)) { holder, isDoubted in
            try await LayerDownload(peers: self, holder: holder, isDoubted: isDoubted, report: report).fetch(
                layer.diffID, acceptsList: !isDoubted)
        }
    }

    private typealias Fetch = (_ holder: Holder, _ isDoubted: Bool) async throws -> Bool

    private enum Attempt {
        case fetched
        case missed
        /// The holder lacks what it advertised.
        case absent
        /// What came is kept, and the holder may have the rest.
        case cutOff
    }

    /// Asks the holders in turn, and then retries those whose link broke, since this host may have been offline itself.
    /// A holder is confirmed to have `name` only when the bytes have arrived.
    private func ask(_ holders: [Holder], for name: HeldDigest, _ fetch: Fetch) async throws -> Bool {
        var open = holders
        for _ in 0...PeerLinks.returnsMax {
            var lost: [Holder] = []
            for holder in open {
                switch try await attempt(holder, fetch) {
                case .fetched:
                    beliefs.note(name, wasAt: holder.name, true)
                    return true
                case .missed: break
                case .absent: beliefs.note(name, wasAt: holder.name, false)
                case .cutOff: lost.append(holder)
                }
            }
            open = try await returned(lost)
            if open.isEmpty { break }
        }
        return false
    }

    /// Waits for the recovery of their links, and returns the holders that are reachable again.
    private func returned(_ lost: [Holder]) async throws -> [Holder] {
        guard !lost.isEmpty else { return [] }
        try await Task.sleep(for: PeerLinks.noticeTime)
        var returned: [Holder] = []
        for holder in lost where (try? await links.node(at: holder.address)) != nil { returned.append(holder) }
        try Task.checkCancellation()
        return returned
    }

    /// Fetches from one holder. After corrupt bytes it requests the whole blob once more: another node may have sent the
    /// beginning, and the second request makes the holder check its own copy.
    private func attempt(_ holder: Holder, _ fetch: Fetch) async throws -> Attempt {
        let linkedAt = links.linkedAt(holder.address)
        do {
            do {
                if try await fetch(holder, false) { return .fetched }
            } catch StoreError.corrupt {
                if try await fetch(holder, true) { return .fetched }
            }
        } catch  where !(error is CancellationError) {
            try distrustOrThrow(holder, error)
            if error is NotThere { return .absent }
            if Self.isLostLink(error) { return .cutOff }
        }
        // A dial that failed says nothing of a link, and one that came back may have missed an answer.
        return linkedAt != nil && links.linkedAt(holder.address) != linkedAt ? .cutOff : .missed
    }

    static func isLostLink(_ error: any Error) -> Bool {
        if case TransportFailure.lost = error { true } else { error is LinkLost }
    }

    package func bring(
        blob: Descriptor, of diffID: BlobDigest, report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> Bool {
        try await ask(await holders(of: diffID), for: HeldDigest(blob: blob.digest)) { holder, isDoubted in
            let sources = isDoubted ? [holder] : await blobs.sources(of: blob.digest, size: blob.size, beside: holder)
            func fetch() async throws -> Bool {
                try await blobs.fetch(blob.digest, size: blob.size, from: sources, isWhole: isDoubted, report)
            }
            do { return try await fetch() } catch is NotThere where isOfClient {
                guard await obtainRight(to: blob, of: diffID, at: holder) else { throw NotThere() }
                return try await fetch()
            }
        }
    }

    /// A node hides a blob from a client until it has seen that the blob holds a layer which the client may read.
    private func obtainRight(to blob: Descriptor, of diffID: BlobDigest, at holder: Holder) async -> Bool {
        let layer = ShippedLayer(diffID: diffID, blob: blob.digest, byteCount: blob.size, holders: [])
        let query = NeedsQuery(objects: [], layers: [layer])
        return (try? await links.node(at: holder.address).desk.lacking(query).layers.isEmpty) ?? false
    }

    /// Nodes that built or fetched one of the layers for this build. Only their word that a blob holds a layer is taken
    /// unchecked: gossip is not enough, nor the word of a node that gave wrong bytes.
    func workers(with diffIDs: [BlobDigest]) -> [Holder] {
        let named = Set(hints.withLock { hints in diffIDs.flatMap { hints[$0] ?? [] } })
        let trusted = named.subtracting(distrust.peers)
        return nodes().filter { trusted.contains($0.name) }
    }

    /// Returns the known holders, then other live nodes. Distrusted nodes come last.
    package func holders(of diffID: BlobDigest) async -> [Holder] {
        let hints = hints.withLock { $0[diffID] ?? [] }
        return distrust.last(
            await beliefs.order(nodes(), for: HeldDigest(layer: diffID), hints: hints, othersMax: Self.askedMax))
    }

    func blob(
        of diffID: BlobDigest, at holder: Holder, isDoubted: Bool, compression: String? = nil,
        preferred: BlobDigest? = nil, acceptsList: Bool = false
    ) async throws -> LayerBlob? {
        do {
            let (_, desk) = try await links.node(at: holder.address)
            var query = LayerQuery(
                diffIDs: [diffID], isDoubted: isDoubted, compression: compression, preferred: preferred)
            query.acceptsList = acceptsList
            let answer = try await desk.layerBlobs(query)
            let blob = answer.blobs.first { $0.diffID == diffID }
            if blob == nil { beliefs.note(HeldDigest(layer: diffID), wasAt: holder.name, false) }
            return blob
        } catch is CancellationError {
            throw CancellationError()
        } catch let error as LinkLost {
            throw error
        } catch {
            logger.debug("failed to query a peer", metadata: ["peer": "\(holder.name)", "reason": "\(error)"])
            return nil
        }
    }

    /// A full disk is not the holder's fault, so that error is thrown.
    func distrustOrThrow(_ holder: Holder, _ error: any Error) throws {
        if let error = error as? StoreError, error.isDiskFull { throw error }
        let reason = "\(error)"
        switch error {
        case is StoreError, is TransientNodeError: break
        default: logger.debug("fetch failed", metadata: ["peer": "\(holder.name)", "reason": "\(reason)"])
        }
        switch error {
        case StoreError.corrupt: distrust.note(.wrongBytes, of: holder.name, reason)
        case TransportFailure.slow: distrust.note(.slow, of: holder.name, reason)
        default: break
        }
    }
}
