// Sends a node's cache mounts to its peers, takes theirs over, and hands its own over when it drains.
import BlobStore
import Digests
import Executor
package import HTTPMessages
import HTTPTypes
import Linux
import Logging
import MeshProtocol
import Mirroring
package import NodeState
package import PeerConnections
import RPC
import Stages
import Synchronization
import Tasks
import Transport

package final class CacheMountExchange: Sendable {
    /// The interval at which the node checks whether it drains, and what its last steps have written.
    private static let drainInterval = Duration.seconds(1)
    /// The time after which a drained node offers again the snapshots that no peer took.
    private static let retryInterval = Duration.seconds(60)

    private let host: NodeHost
    private let links: PeerLinks
    private let nodes: @Sendable () -> [NodePlace]
    /// The offers that a peer has taken during this drain.
    private let handed = Mutex<Set<CacheMountRequest>>([])
    private let rounds = SingleFlight<Bool>()

    /// - Parameter nodes: returns the live peers, nearest first.
    package init(_ host: NodeHost, links: PeerLinks, nodes: @escaping @Sendable () -> [NodePlace]) {
        self.host = host
        self.links = links
        self.nodes = nodes
    }

    private var caches: HostCacheMounts { host.runner.hostCaches }

    // MARK: Requests of peers

    @Sendable package func answer(_ served: ServedRequest, from node: String) async -> ServedResponse {
        var incoming = FrameReader(served.body)
        guard let transfer = try? CacheMountTransfer(encoded: await incoming.frame(atMost: CacheMountTransfer.bytesMax))
        else {
            return .text(.unprocessableContent, "the request names no cache mount")
        }
        return await withTaskExecutorPreference(host.threads) { [incoming] in
            do {
                guard served.path == PeerPath.cacheOffers else { return try await send(transfer, incoming) }
                try await takeOver(transfer, from: node)
                return .text(.ok, "taken")
            } catch { return .text(.conflict, "\(error)") }
        }
    }

    private func send(_ transfer: CacheMountTransfer, _ incoming: FrameReader) async throws -> ServedResponse {
        // The response outlives the transfer, and must not keep the cache from being evicted.
        let held = Handoff(try await caches.send(transfer.request))
        return ServedResponse(
            HTTPResponse(status: .ok),
            body: .stream(length: nil) { [threads = host.threads] body in
                try await withTaskExecutorPreference(threads) {
                    try await Deadline.within(CacheMountFetcher.transferTimeMax, otherwise: CacheMountFetcher.timeout) {
                        guard let snapshot = held.take() else { return }
                        try await body.write(frame: snapshot.header.encoded)
                        try await Self.send(snapshot, incoming, into: body)
                    }
                }
            })
    }

    private static func send(_ snapshot: SentSnapshot, _ incoming: FrameReader, into body: Body) async throws {
        defer { withExtendedLifetime(snapshot) {} }
        var incoming = incoming
        try await body.write(frame: snapshot.listing.encoded)
        let contents = try snapshot.contents(try await incoming.frame(atMost: TreeListing.entriesMax * 4))
        while let piece = try contents.next() { try await body.write(piece) }
    }

    private func takeOver(_ offer: CacheMountTransfer, from node: String) async throws {
        let card = host.card()
        let buildClass = CachePartition(name: offer.partition).buildClass
        guard !card.isDraining, !card.isFull, card.slots > 0, host.surroundings.policy(buildClass) != nil else {
            throw CacheMountUnavailable("it runs no steps of class `\(buildClass)` now")
        }
        try await caches.takeOver(offer.request, history: offer.history, from: node)
    }

    // MARK: Handover

    /// Hands the snapshots over while an administrator has the node drained. Runs until it is cancelled.
    package func run() async {
        var running = Int?.none
        var retryAt = ContinuousClock.now
        while await Ticks.next(Self.drainInterval) {
            guard host.drainState.isDraining else {
                running = nil
                retryAt = .now
                handed.withLock { $0 = [] }
                continue
            }
            guard !host.drainState.isEnding, host.card().running != running || retryAt <= .now else { continue }
            running = host.card().running
            await handOver(within: CacheMountFetcher.transferTimeMax)
            retryAt = .now + Self.retryInterval
        }
    }

    /// Offers the snapshots to peers, the most recently used first.
    package func handOver(within time: Duration) async {
        let timeout = CacheMountUnavailable("the time for it is over")
        do {
            try await Deadline.within(time, otherwise: timeout) { [self] in
                try await rounds.run(true) {
                    try await withTaskExecutorPreference(host.threads) { try await offerAll() }
                }
            }
        } catch is CancellationError {
        } catch { host.logger.warning("some cache mounts were not handed over", metadata: ["reason": "\(error)"]) }
    }

    private func offerAll() async throws {
        var peers = nodes()
        var taken: [String: Set<BlobDigest>] = [:]
        for request in caches.handovers where !handed.withLock({ $0.contains(request) }) {
            // All snapshots of one cache go to one peer, and the caches spread over the nearest ones.
            let ranked = RendezvousHash(peers.map { ($0.name, 1) })
                .indices(for: request.need.cache.rawBytes, count: peers.count).map { peers[$0] }
            for peer in ranked.filter({ !$0.isFar }) + ranked.filter(\.isFar) {
                do {
                    guard try await offer(request, to: peer) else { continue }
                    handed.withLock { _ = $0.insert(request) }
                    taken[peer.name, default: []].insert(request.directory)
                    break
                } catch {
                    try Task.checkCancellation()
                    peers.removeAll { $0 == peer }
                }
            }
        }
        for (peer, caches) in taken.sorted(by: { $0.key < $1.key }) {
            host.logger.notice(
                "cache mounts were handed over", metadata: ["peer": "\(peer)", "count": "\(caches.count)"])
        }
    }

    /// False when the peer declines.
    private func offer(_ request: CacheMountRequest, to peer: NodePlace) async throws -> Bool {
        let outgoing = Body()
        try await outgoing.write(frame: CacheMountTransfer(request, history: caches.history(of: request)).encoded)
        outgoing.finish()
        let (head, body) = try await links.stream(to: peer.address).request(
            .peer(.post, PeerPath.cacheOffers), body: outgoing)
        let text = await PeerLinks.text(of: body, head)
        if head.status != .ok {
            host.logger.info("a cache mount was declined", metadata: ["peer": "\(peer.name)", "reason": "\(text)"])
        }
        return head.status == .ok
    }
}

/// `Handoff` passes a snapshot to exactly one taker, and does not retain it afterwards.
private final class Handoff: Sendable {
    private let snapshot: Mutex<SentSnapshot?>

    init(_ snapshot: SentSnapshot) { self.snapshot = Mutex(snapshot) }

    func take() -> SentSnapshot? { snapshot.withLock { $0.take() } }
}
