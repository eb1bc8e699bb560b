// Connects a node to its remote cache.
import BlobStore
package import Digests
package import Executor
package import Images
package import Stages
import Synchronization
import Tasks

/// A node reads its remote cache during lookups, and writes it in the background. It fetches a step's layer before it
/// uses the cache hit, because the client takes the node for that layer's holder.
package final class NodeRemoteCache: RemoteCacheMounts {
    /// `RegistryStorage.scope` of what nodes write.
    package static let scope = "mesh"
    private static let layersAtOnce = 4

    private let cache: RemoteCacheEndpoint
    private let steps: StepStore
    /// Nil when cache mounts stay out of the cache.
    private let mounts: HostCacheMounts?
    /// By diff ID, the blobs of recent lookups.
    private let blobs = Mutex(BoundedCache<BlobDigest, RemoteCacheBlob>(capacity: 32_768))
    package let writer: RemoteCacheWriter

    package init(_ cache: RemoteCacheEndpoint, runner: NodeRunner, hasMounts: Bool, counts: RemoteCacheCounts) {
        self.cache = cache
        steps = runner.steps.unobserved
        mounts = hasMounts ? runner.hostCaches : nil
        writer = RemoteCacheWriter(cache, steps: steps, mounts: runner.hostCaches, counts: counts)
    }

    package var mountAudience: BlobDigest? { mounts == nil ? nil : MountExport.audience(of: [cache]) }
    package var hasFailed: Bool { cache.hasFailed }
    package var repository: RepositoryName? { cache.storage.repository }

    /// Returns the source for one build request. It sees the refreshes that were written before the request came.
    package func source() -> any StepSource { Source(cache: self, since: .now) }

    private struct Source: StepSource {
        let cache: NodeRemoteCache
        let since: ContinuousClock.Instant

        func candidates(for keys: [StageDigest], by scope: StepScope) async -> [StepCandidate] {
            await cache.candidates(for: keys, by: scope, since: since)
        }

        func fetch(_ candidate: StepCandidate) async -> Bool { await cache.fetch(candidate) }
    }

    /// For each key, the record of the first partition of `scope` that has one.
    ///
    /// - Parameter time: as in `RemoteCacheLister.listing`.
    package func candidates(for keys: [StageDigest], by scope: StepScope, since time: ContinuousClock.Instant?) async
        -> [StepCandidate]
    {
        var open = keys
        var hits = [StepCandidate]()
        for partition in scope.partitions {
            let lookup = await cache.lookUp(open, of: partition, since: time)
            for key in open {
                guard let entry = lookup.current(key), let record = entry.record, scope.permits(record, of: partition)
                else { continue }
                if !cache.host.isFresh(entry) { writer.add(record, as: key, by: StepScope(partition: partition)) }
                if let blob = entry.blobs.first { blobs.withLock { $0[blob.diffID] = blob } }
                hits.append(StepCandidate(record, as: key, at: .remoteCache, by: scope))
            }
            open.removeAll { key in lookup.current(key)?.record.map { scope.permits($0, of: partition) } == true }
        }
        writer.counts.add(.hit, hits.count)
        writer.counts.add(.miss, open.count)
        return hits
    }

    /// The layer is fetched at once, because the client takes this node for its holder.
    private func fetch(_ candidate: StepCandidate) async -> Bool {
        guard let layer = candidate.record.layer else { return true }
        guard let blob = blobs.withLock({ $0[layer.diffID] }) else { return false }
        return (try? await cache.transfers.fetchLayer(blob)) == true
    }

    package func blob(of layer: LayerID) -> Descriptor? { blobs.withLock { $0[layer.diffID] }?.descriptor }

    /// Saves the candidates in the store with their layers, and gives those whose layers it has then.
    package func restore(_ candidates: [StepCandidate], by scope: StepScope) async -> [StepCandidate] {
        let restored = try? await mapBounded(candidates, atOnce: Self.layersAtOnce) { [self] each -> StepCandidate? in
            guard await fetch(each) else { return nil }
            try steps.save(each.record, as: each.key, by: scope)
            return each
        }
        return restored?.compactMap(\.self) ?? []
    }

    package func restore(_ request: CacheMountRequest, for step: BlobDigest) async -> (name: String, bytes: Int64)? {
        guard let mounts else { return nil }
        return await MountImport(cache: cache, partition: request.partition, audience: mountAudience, since: .now)
            .restore(
                request, for: step, into: mounts)
    }

    package func note(_ use: MountUse) { if mounts != nil { writer.add(use) } }
}
