// A node's remote cache, which it reads for lookups and writes in the background.
import BlobStore
package import Digests
package import Executor
package import Images
package import Stages
import Synchronization
import Tasks

package final class NodeCache: StepSource, RemoteCacheMounts {
    /// `RegistryStorage.scope` of what nodes write.
    package static let scope = "mesh"
    private static let layersAtOnce = 4

    private let cache: CacheEndpoint
    private let steps: StepStore
    /// Nil when cache mounts stay out of the cache.
    private let mounts: HostCaches?
    /// By diff ID, the blobs of recent lookups.
    private let blobs = Mutex(BoundedCache<BlobDigest, CacheBlob>(capacity: 32_768))
    package let writer: CacheWriter

    package init(_ cache: CacheEndpoint, runner: NodeRunner, hasMounts: Bool, counts: CacheCounts) {
        self.cache = cache
        steps = runner.steps.unobserved
        mounts = hasMounts ? runner.hostCaches : nil
        writer = CacheWriter(cache, steps: steps, mounts: runner.hostCaches, counts: counts)
    }

    package var mountAudience: BlobDigest? { mounts == nil ? nil : MountExport.audience(of: [cache]) }
    package var repository: RepositoryName? { cache.storage.repository }

    /// For each key, the record of the first class of `scope` that has one.
    package func candidates(for keys: [StageDigest], by scope: StepScope) async -> [StepCandidate] {
        let hits = try? await mapBounded(keys, atOnce: CacheEndpoint.readsAtOnce) { [self] key -> StepCandidate? in
            for buildClass in scope.buildClasses {
                guard let entry = await cache.lookUp(key, of: buildClass), let record = entry.results.first?.record
                else { continue }
                writer.counts.add(.hit)
                if !cache.host.isCurrent(entry) { writer.add(record, as: key, by: StepScope(buildClass: buildClass)) }
                if let blob = entry.blob(of: record.layer) { blobs.withLock { $0[blob.diffID] = blob } }
                return StepCandidate(record, as: key, at: .remoteCache, by: scope)
            }
            writer.counts.add(.miss)
            return nil
        }
        return hits?.compactMap(\.self) ?? []
    }

    /// The layer is fetched at once, because the client takes this node for its holder.
    package func fetch(_ candidate: StepCandidate) async -> Bool {
        guard let layer = candidate.record.layer else { return true }
        guard let blob = blobs.withLock({ $0[layer.diffID] }) else { return false }
        return (try? await cache.fetchLayer(blob)) == true
    }

    package func blob(of layer: LayerName) -> Descriptor? { blobs.withLock { $0[layer.diffID] }?.descriptor }

    /// Saves the candidates in the store with their layers, and gives those whose layers it has then.
    package func restore(_ candidates: [StepCandidate], by scope: StepScope) async -> [StepCandidate] {
        let restored = try? await mapBounded(candidates, atOnce: Self.layersAtOnce) { [self] each -> StepCandidate? in
            guard await fetch(each) else { return nil }
            try steps.save(each.record, as: each.key, by: scope)
            return each
        }
        return restored?.compactMap(\.self) ?? []
    }

    package func restore(_ request: CacheRequest, for step: BlobDigest) async -> (name: String, bytes: Int64)? {
        guard let mounts else { return nil }
        return await MountImport(cache: cache, buildClass: request.buildClass, audience: mountAudience).restore(
            request, for: step, into: mounts)
    }

    package func note(_ use: MountUse) { if mounts != nil { writer.add(use) } }
}
