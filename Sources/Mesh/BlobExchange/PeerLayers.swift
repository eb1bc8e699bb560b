// Layers from other nodes: the likeliest holder first, on from where one breaks off, and nothing believed unseen.
package import BlobStore
package import Digests
import Fetching
import Gossip
import HTTPMessages
import HTTPTypes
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

package final class PeerLayers: LayersElsewhere {
    /// A node to ask.
    package typealias Holder = NodePlace

    private struct State {
        /// By diff id, names of nodes that have the layer, as the build says for which they made or fetched it.
        var hints = BoundedCache<BlobDigest, [String]>(capacity: PeerLayers.hintsMax)
        var fetchedBytes: Int64 = 0
    }

    /// Layers of which hints are kept.
    private static let hintsMax = 8_192
    /// Peers that are asked for a layer of which nobody said where it is.
    private static let askedMax = 16

    let store: Store
    let links: PeerLinks
    let threads: BlockingThreads
    let nodes: @Sendable () -> [Holder]
    let beliefs: any ContentLocator
    let distrust: PeerPenalties
    let logger: Logger
    /// What is fetched in parts, for others who fetch it.
    package let arriving = ArrivingBlobs()
    let cut = CutParts()
    /// Of fetches that bytes come to.
    package let turns: Admission
    private let state = Mutex(State())

    /// - Parameters:
    ///   - nodes: those that live, nearest first.
    ///   - beliefs: which of them hold what, as gossip has it.
    ///   - distrust: who gave wrong bytes, here or to others of this process.
    ///   - atOnce: layers that are fetched side by side. Nobody bounds what is given: to who asks, a node that lets him wait
    ///     is a slow one.
    package init(
        store: Store, links: PeerLinks, threads: BlockingThreads, nodes: @escaping @Sendable () -> [Holder],
        beliefs: any ContentLocator, distrust: PeerPenalties, atOnce: Int = .max, logger: Logger
    ) {
        self.store = store
        self.links = links
        self.threads = threads
        self.nodes = nodes
        self.beliefs = beliefs
        self.distrust = distrust
        self.logger = logger
        turns = Admission(slots: atOnce)
    }

    /// As holders know who fetches here.
    var ownName: String { PeerIdentity.certified(links.system.name) }

    package var fetchedBytes: Int64 { state.withLock { $0.fetchedBytes } }

    func note(fetched byteCount: Int64) { state.withLock { $0.fetchedBytes += byteCount } }

    package func note(_ names: [String], have diffID: BlobDigest) {
        guard !names.isEmpty else { return }
        state.withLock { $0.hints[diffID] = names }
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
        /// The holder does not have what it said to have.
        case absent
        /// What came is kept, and the holder may have the rest.
        case cutOff
    }

    /// Asks one after the other, and at last those again whose link broke meanwhile: this host may have been away itself.
    /// That somebody has `name` counts as true when the bytes have come.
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

    /// Those of them that are there again; waits as long as the links look for them.
    private func returned(_ lost: [Holder]) async throws -> [Holder] {
        guard !lost.isEmpty else { return [] }
        try await Task.sleep(for: PeerLinks.noticeTime)
        var returned: [Holder] = []
        for holder in lost where (try? await links.node(at: holder.address)) != nil { returned.append(holder) }
        try Task.checkCancellation()
        return returned
    }

    /// Fetches from one holder. When what came is wrong, the holder is asked once more for all of it: another may have given the
    /// beginning, and where a disk has rotted the holder finds out when it is told.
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
            let sources = isDoubted ? [holder] : await sources(of: blob.digest, size: blob.size, beside: holder)
            return try await fetch(blob.digest, size: blob.size, from: sources, isWhole: isDoubted, report)
        }
    }

    /// Nodes that built or fetched one of the layers for this build. Only their word that a blob holds a layer is taken
    /// unchecked: gossip is not enough, nor the word of a node that gave wrong bytes.
    func workers(with diffIDs: [BlobDigest]) -> [Holder] {
        let named = Set(state.withLock { state in diffIDs.flatMap { state.hints[$0] ?? [] } })
        let trusted = named.subtracting(distrust.peers)
        return nodes().filter { trusted.contains($0.name) }
    }

    /// Those who are said to have it, then others that live; whoever is distrusted comes last.
    package func holders(of diffID: BlobDigest) async -> [Holder] {
        let hints = state.withLock { $0.hints[diffID] ?? [] }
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

    /// A full disk is nobody else's fault.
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
