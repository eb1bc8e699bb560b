// Looks a step up at run time, under the keys that follow from its actual input layers.
import BlobStore
import Digests
import Fetching
import Layers
import Linux
package import Reports
package import Stages
import SystemPackage
import Tasks

/// `StepFlight` identifies equal steps, of which only one runs at a time in a process.
struct StepFlight: Hashable {
    let partition: String
    let key: StageDigest
}

extension NodeRunner {
    /// Errors in computing a key are ignored here. They also fail the step, and are reported there.
    @concurrent package func cache(for order: ExecRequest) async -> StepCache {
        guard order.digest != nil else {
            return StepCache(order, contentKey: nil, store: steps, sources: [], scope: scope)
        }
        return await withTaskExecutorPreference(threads) { [inputs] in
            var order = order
            if !order.work.needsNothingBelow { order.parent = await withImage(order.parent) }
            for (stage, content) in order.sources { order.sources[stage] = await withImage(content) }
            let key = order.contentOrigins.flatMap { [order] origins in
                try? order.key(by: origins, files: { try inputs.contextName(of: order.stage, $0) })
            }
            return StepCache(order, contentKey: key, store: steps, sources: stepSources, scope: scope)
        }
    }

    private func withImage(_ content: StageContent) async -> StageContent {
        guard case .published = content.root, let image = try? await fetcher.image(of: content) else { return content }
        return StageContent(root: .base(image), layers: content.layers, changes: content.changes)
    }

    /// Runs `work`, which looks the step up and then runs it, while no equal step does on this host. Stages with different
    /// digests can be equal steps: a stage under `FROM --platform=$BUILDPLATFORM` is published once for each target.
    package func singleFlight<Value: Sendable>(_ cache: StepCache, _ work: () async throws -> Value) async throws
        -> Value
    {
        // Other builds must not wait for a shell.
        guard !cache.order.ignoresCache, cache.order.introspection == nil, let key = cache.keys.last else {
            return try await work()
        }
        return try await flights.run(StepFlight(partition: cache.order.sharer(in: scope.partition), key: key), work)
    }

    /// Must be called before `execute`, also for a refresh: it learns which results the new one replaces.
    @concurrent package func cached(_ cache: StepCache) async -> StageResult? {
        await withTaskExecutorPreference(threads) { await cache.result() }
    }

}
