// Looks a step up at run time, under the keys that follow from the layers that it really stands on.
import BlobStore
package import Digests
import Fetching
import Glibc
import Layers
import Linux
package import Reports
package import Stages
import SystemPackage
import Tasks

/// The step caches of other nodes.
package protocol PeerStepCaches: Sendable {
    /// What they have under `key`, with statements that were checked for it and for the build's class.
    func results(of key: StageDigest) async -> [(node: String, result: StatedStep)]
    /// Brings the layer of a result to this store; false when it can't be had.
    func bring(_ layer: LayerName?, from node: String) async -> Bool
}

/// Where the result of a request is looked up and kept.
package struct StepKeys: Sendable {
    /// The request, with images in place of published stages so that all its layers are known.
    let order: StageOrder
    /// Its own key, then its content key; none for a request without a digest, as `--verify` sends them.
    let keys: [StageDigest]
}

struct StepFlight: Hashable {
    let buildClass: String
    let key: StageDigest
}

extension NodeRunner {
    /// What keeps a key from being computed also fails the step, and is reported there.
    @concurrent package func keys(of order: StageOrder) async -> StepKeys {
        guard let digest = order.digest else { return StepKeys(order: order, keys: []) }
        return await withTaskExecutorPreference(threads) { [inputs] in
            var order = order
            if !order.work.needsNothingBelow { order.parent = await withImage(order.parent) }
            for (stage, content) in order.sources { order.sources[stage] = await withImage(content) }
            var keys = order.isRemembered ? [digest] : []
            if let origins = order.contentOrigins,
                let key = try? order.key(
                    by: origins, files: { [order] in try inputs.contextName(of: order.stage, $0) }),
                !keys.contains(key)
            {
                keys.append(key)
            }
            return StepKeys(order: order, keys: keys)
        }
    }

    private func withImage(_ content: StageContent) async -> StageContent {
        guard case .published = content.root, let image = try? await fetcher.image(of: content) else { return content }
        return StageContent(root: .base(image), layers: content.layers, changes: content.changes)
    }

    /// Runs `work`, which looks the step up and then runs it, while no equal step does on this host. Stages with different
    /// digests can be equal steps: a stage under `FROM --platform=$BUILDPLATFORM` is published once for each target.
    package func singleFlight<Value: Sendable>(_ keys: StepKeys, _ work: () async throws -> Value) async throws -> Value
    {
        // Other builds must not wait for a shell.
        guard !keys.order.ignoresCache, keys.order.introspection == nil, let key = keys.keys.last else {
            return try await work()
        }
        return try await flights.run(StepFlight(buildClass: scope.buildClass, key: key), work)
    }

    /// The result of an earlier run of the same work on the same layers, with its layer in this store.
    @concurrent package func cached(_ keys: StepKeys, peers: (any PeerStepCaches)?) async -> StageResult? {
        let (order, start) = (keys.order, ContinuousClock.now)
        guard !order.ignoresCache, let digest = order.digest else { return nil }
        return await withTaskExecutorPreference(threads) {
            let lookup = StepLookup(memory: memory, scope: scope, peers: peers)
            guard let found = await lookup.find(keys.keys, where: order.accepts) else { return nil }
            let step = found.result.step
            let statement =
                found.key == digest ? found.result.statement : memory.statement(of: step, as: digest, by: scope)
            // A copy under another key bears this node's signature. Of another's result it would outlive the revocation of
            // its producer, or pass to classes that do not trust the class it was built for.
            if memory.isOwn(found.result, as: found.key, by: scope) {
                try? memory.keep(step, as: keys.keys.filter { $0 != found.key }, by: scope)
            }
            var result = StageResult(
                layer: step.layer, pulledFrom: nil, duration: start.duration(to: .now), statement: statement,
                isCached: true)
            result.cacheWrite = step.cacheWrite
            return result
        }
    }

    /// Takes what the step wrote into the store, unless `copies` has a layer with the same files.
    func result(
        of order: StageOrder, in place: StagePlace, on base: StepBase, _ copies: CopyCache?, _ delta: DeltaCopy?
    ) async throws -> (step: RememberedStep, isCached: Bool) {
        let now = order.ignoresCache ? Self.unixMilliseconds : 0
        func step(_ layer: LayerName?) -> RememberedStep {
            RememberedStep(layer: layer, on: base, reading: order.sourceChains ?? [], refreshedAt: now)
        }
        if let made = try delta?.adopt(place) {
            return (step(made.isEmpty ? nil : LayerName(diffID: made.diffID, byteCount: made.byteCount)), false)
        }
        async let summary = LayerWriter(times: .kept) { try Task.checkCancellation() }.summarize(place.upper)
        let output = copies == nil ? nil : try CopyCache.output(of: place.upper)
        if let output, let found = await copies?.result(for: output) { return (found, true) }
        let made = try await summary
        guard !made.isEmpty else { return (step(nil), false) }
        try store.layers.adopt(place.path, made)
        let layer = LayerName(diffID: made.diffID, byteCount: made.byteCount)
        if let output { try copies?.keep(layer, for: output, refreshedAt: now) }
        return (step(layer), false)
    }

    // Safety: the call only fills in `now`.
    static var unixMilliseconds: Int64 {
        var now = timespec()
        _ = unsafe clock_gettime(CLOCK_REALTIME, &now)
        return Int64(now.tv_sec) * 1000 + Int64(now.tv_nsec) / 1_000_000
    }
}
