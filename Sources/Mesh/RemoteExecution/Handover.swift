// Saves the cached results of a node that stops.
import BlobStore
import Digests
import Executor
import Linux
import Logging
import MeshProtocol
package import NodeState
import RPC
import RemoteCaching
import Solver
import Stages

/// `Handover` copies the results of running builds to one peer, and the recently used steps too if no remote cache has
/// them. The records keep their signatures.
package struct Handover: Sendable {
    /// The most steps or layers in one request.
    private static let batchMax = 1_000
    /// Recent steps are sent in small batches, so that those which arrive before the deadline are kept.
    private static let recentBatchMax = 32
    /// The most uncompressed bytes of recent steps to send. More would evict the peer's own cache.
    private static let recentBytesMax: Int64 = 16 << 30
    private static let announcementTimeMax = Duration.seconds(5)
    private static let announcementInterval = Duration.milliseconds(50)

    private let host: NodeHost
    private let links: any NodeLinks

    package init(of host: NodeHost, over links: any NodeLinks) {
        self.host = host
        self.links = links
    }

    private var logger: Logger { host.logger }

    /// Returns the first of `peers` that took all results in use, or nil if there are none or no peer did. A peer
    /// fetches only what it lacks, so a second call is cheap.
    package func sendResultsInUse(to peers: [NodePlace], until deadline: ContinuousClock.Instant, isFinal: Bool) async
        -> NodePlace?
    {
        guard let requests = try? await host.threads.run({ requestsInUse() }), !requests.isEmpty else { return nil }
        let successor = await send(requests, to: peers, until: deadline, needsAll: true)
        if successor == nil, isFinal {
            logger.warning("no peer took over the results of running builds: they may be built again")
        }
        return successor
    }

    /// Waits until every connected client has read the successor's name, for at most `announcementTimeMax`.
    package func announce(successor: String) async {
        logger.notice("results of running builds were handed over", metadata: ["peer": "\(successor)"])
        host.clients.announce(successor: successor)
        let deadline = ContinuousClock.now.advanced(by: Self.announcementTimeMax)
        while !host.clients.areAllInformed, ContinuousClock.now < deadline {
            guard (try? await Task.sleep(for: Self.announcementInterval)) != nil else { return }
        }
    }

    /// Flushes the writes to the remote cache. If there is none or the flush fails, it sends the recent steps to a
    /// worker.
    package func saveRecentSteps(to peers: [NodePlace], until deadline: ContinuousClock.Instant) async {
        // Only workers are chosen, because a voter's small disk also holds its ledger.
        let workers = Set(await host.surroundings.rows().filter { $0.slots > 0 && !$0.isDraining }.map(\.name))
        let peers = peers.filter { workers.contains($0.name) }
        let spare = peers.isEmpty ? .zero : ContinuousClock.now.duration(to: deadline) / 3
        if await host.surroundings.remoteCache?.writer.flush(until: deadline - spare) == true || peers.isEmpty {
            return
        }
        guard let requests = try? await host.threads.run({ recentRequests() }), !requests.isEmpty else { return }
        guard let peer = await send(requests, to: peers, until: deadline, needsAll: false) else {
            return logger.info("no peer took all cached steps")
        }
        logger.notice("cached steps were handed over", metadata: ["peer": "\(peer.name)"])
    }

    private func send(
        _ requests: [HandoverRequest], to peers: [NodePlace], until deadline: ContinuousClock.Instant, needsAll: Bool
    ) async -> NodePlace? {
        for peer in peers where ContinuousClock.now < deadline {
            do {
                let desk = try await links.node(at: peer.address).desk
                for request in requests {
                    let left = max(ContinuousClock.now.duration(to: deadline), .milliseconds(1))
                    let lacking = try await CallTimeout.$current.withValue(left) { try await desk.takeOver(request) }
                    guard lacking.layers.isEmpty || !needsAll && lacking.layers.count < request.layers.count else {
                        throw TransientNodeError("it could not fetch \(lacking.layers[0])")
                    }
                }
                return peer
            } catch { logger.info("handover failed", metadata: ["peer": "\(peer.name)", "reason": "\(error)"]) }
        }
        return nil
    }

    /// Layers come first: a peer keeps a step only with its layer.
    private func requestsInUse() -> [HandoverRequest] {
        host.clients.resultsInUse.sorted { $0.key < $1.key }.flatMap { partition, results in
            let steps = remembered(Array(results.steps), of: partition)
            let withLayers = layers(of: steps, and: results.layers).parts(of: Self.batchMax).map {
                HandoverRequest(partition: partition, steps: CachedSteps(steps: [:]), layers: $0)
            }
            return withLayers
                + Array(steps).parts(of: Self.batchMax).map { part in
                    let steps = CachedSteps(steps: Dictionary(part.map { ($0.key, $0.value) }) { $1 })
                    return HandoverRequest(partition: partition, steps: steps, layers: [])
                }
        }
    }

    private func recentRequests() -> [HandoverRequest] {
        var requests = [HandoverRequest]()
        var counted = Set<BlobDigest>()
        var bytes = Int64(0)
        for batch in host.surroundings.recentSteps.latestFirst.parts(of: Self.recentBatchMax)
        where bytes < Self.recentBytesMax {
            for (partition, recent) in Dictionary(grouping: batch, by: \.partition) {
                let steps = remembered(recent.map(\.key), of: partition)
                let new = layers(of: steps, and: [:]).filter { counted.insert($0.diffID).inserted }
                bytes += new.reduce(0) { $0 + min($1.byteCount, Self.recentBytesMax) }
                if !steps.isEmpty {
                    requests.append(
                        HandoverRequest(partition: partition, steps: CachedSteps(steps: steps), layers: new))
                }
            }
        }
        return requests
    }

    private func remembered(_ steps: [StageDigest], of partition: String) -> [StageDigest: StepRecord] {
        host.runner.steps.unobserved.records(steps, by: host.surroundings.scope(partition))
    }

    /// - Parameter others: sizes by diff ID.
    private func layers(of steps: [StageDigest: StepRecord], and others: [BlobDigest: Int64]) -> [ShippedLayer] {
        var sizes = others
        for layer in steps.values.compactMap(\.layer) { sizes[layer.diffID] = layer.byteCount }
        return sizes.filter { host.store.layers.contains($0.key) }.map {
            ShippedLayer(diffID: $0.key, blob: nil, byteCount: $0.value, holders: [host.facts.name])
        }
    }
}
