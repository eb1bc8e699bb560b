// Takes what a step wrote into the store, and gives the step's record.

import BlobStore
import Digests
import Layers
import Stages
import SystemPackage

struct StepLayer {
    private let cache: StepCache
    private let place: StagePlace
    private let base: StepBase
    private let mountKey: StageDigest?

    init(of cache: StepCache, in place: StagePlace, on base: StepBase, mountKey: StageDigest?) {
        self.cache = cache
        self.place = place
        self.base = base
        self.mountKey = mountKey
    }

    /// The result is a cache hit if `copies` has a layer with the same files.
    ///
    /// - Parameter stored: the layer, if the step has added it to the store itself.
    func record(of stored: LayerSummary?, _ copies: CopyCache?) async throws -> (record: StepRecord, isCached: Bool) {
        var more = [mountKey].compactMap(\.self)
        if let stored { return (cache.record(of: LayerName(stored), on: base, more: more), false) }
        let upper = place.upper
        async let summary = LayerWriter(times: .kept) { try Task.checkCancellation() }.summarize(upper)
        let output = copies == nil ? nil : try CopyCache.output(of: upper)
        if let output, let found = await copies?.result(for: output) { return (found, true) }
        let made = try await summary
        guard !made.isEmpty else { return (cache.record(of: nil, on: base, more: more), false) }
        try cache.store.store.layers.adopt(place.path, made)
        if let output, let key = copies?.noteOutput(output, of: LayerName(made)) { more.append(key) }
        return (cache.record(of: LayerName(made), on: base, more: more), false)
    }
}

extension LayerName {
    fileprivate init(_ summary: LayerSummary) { self.init(diffID: summary.diffID, byteCount: summary.byteCount) }
}
