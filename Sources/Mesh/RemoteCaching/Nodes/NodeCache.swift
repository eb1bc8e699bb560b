// A node's remote cache: read when no peer has a step, and written behind the build.
package import Digests
package import Executor
package import Images
package import Stages
import Tasks

package final class NodeCache: RemoteStepCache {
    package struct Hit: Sendable {
        package let key: StageDigest
        package let result: StatedStep
        fileprivate let cached: CacheBlob?

        package var blob: Descriptor? { cached?.descriptor }
    }

    /// `RegistryStorage.scope` of what nodes write.
    package static let scope = "mesh"
    private static let layersAtOnce = 4

    private let cache: CacheEndpoint
    private let memory: StepMemory
    /// Nil when cache mounts stay out of the cache.
    private let mounts: HostCaches?
    package let writer: CacheWriter

    package init(_ cache: CacheEndpoint, runner: NodeRunner, hasMounts: Bool, counts: CacheCounts) {
        (self.cache, memory, mounts) = (cache, runner.memory.local, hasMounts ? runner.hostCaches : nil)
        writer = CacheWriter(cache, memory: memory, mounts: runner.hostCaches, counts: counts)
    }

    package var mountAudience: BlobDigest? { mounts == nil ? nil : MountExport.audience(of: [cache]) }
    package var repository: RepositoryName? { cache.storage.repository }

    /// For each key, the result of the first class of `scope` that has one. No layer is fetched.
    package func lookUp(_ keys: [StageDigest], by scope: StepScope) async -> [Hit] {
        let hits = try? await mapBounded(keys, atOnce: CacheEndpoint.readsAtOnce) { [self] key -> Hit? in
            for buildClass in scope.buildClasses {
                guard let entry = await cache.lookUp(key, of: buildClass), let result = entry.results.first else {
                    continue
                }
                writer.counts.add(.hit)
                if !cache.host.isCurrent(entry) {
                    writer.add(result.step, as: key, by: StepScope(buildClass: buildClass))
                }
                return Hit(key: key, result: result.stated, cached: entry.blob(of: result.step.layer))
            }
            writer.counts.add(.miss)
            return nil
        }
        return hits?.compactMap(\.self) ?? []
    }

    /// Gives the hits that the store has afterwards, with their layers.
    package func restore(_ hits: [Hit], by scope: StepScope) async -> [Hit] {
        let restored = try? await mapBounded(hits, atOnce: Self.layersAtOnce) { [self] hit -> Hit? in
            if let blob = hit.cached, try await !cache.fetchLayer(blob) { return nil }
            if memory.remembered([hit.key], by: scope).isEmpty {
                try memory.remember(hit.result, as: hit.key, by: scope)
            }
            return hit
        }
        return restored?.compactMap(\.self) ?? []
    }

    /// The layer is fetched at once: the client takes this node for its holder.
    package func find(_ keys: [StageDigest], by scope: StepScope, where fits: (RememberedStep) -> Bool) async -> (
        key: StageDigest, result: StatedStep
    )? {
        let fitting = await lookUp(keys, by: scope).filter { fits($0.result.step) }
        guard let best = fitting.max(by: { $0.result.step.refreshedAt < $1.result.step.refreshedAt }) else {
            return nil
        }
        return await restore([best], by: scope).first.map { ($0.key, $0.result) }
    }

    package func note(_ step: RememberedStep, as keys: [StageDigest], by scope: StepScope) {
        for key in keys { writer.add(step, as: key, by: scope) }
    }

    package func restore(_ request: CacheRequest, for step: BlobDigest) async -> (name: String, bytes: Int64)? {
        guard let mounts else { return nil }
        return await MountImport(cache: cache, buildClass: request.buildClass, audience: mountAudience).restore(
            request, for: step, into: mounts)
    }

    package func note(_ use: MountUse) { if mounts != nil { writer.add(use) } }
}
