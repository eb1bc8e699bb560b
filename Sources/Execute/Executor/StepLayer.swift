// Adds what a step wrote to the store.

import BlobStore
import Digests
import Layers
import Stages
import SystemPackage

/// `StepLayer` turns a step's files into a layer, and returns the step's record. A step that changed nothing gets no
/// layer.
struct StepLayer {
    /// `Scanned` is the result of reading a step's files: a list of them, or the summary of the whole layer.
    private enum Scanned {
        case listed(ListedDirectory)
        case whole(LayerSummary)
    }

    let cache: StepCache
    let place: StagePlace
    let base: StepBase
    let mountKey: StageDigest?

    /// The result is a cache hit if `copies` has a layer with the same files.
    ///
    /// - Parameter stored: the layer, if the step has added it to the store itself.
    func record(of stored: LayerSummary?, _ copies: CopyCache?) async throws -> (record: StepRecord, isCached: Bool) {
        var more = [mountKey].compactMap(\.self)
        if let stored { return (cache.record(of: LayerID(stored), on: base, more: more), false) }
        let upper = place.upper
        let order = cache.order
        let layers = cache.store.store.layers
        async let scanned = Self.scan(upper, of: order, for: layers)
        let output = copies == nil ? nil : try CopyCache.output(of: upper)
        if let output, let found = await copies?.result(for: output) { return (found, true) }
        let made: LayerSummary
        switch try await scanned {
        case .listed(let directory): made = try directory.move(into: layers)
        case .whole(let summary):
            guard !summary.isEmpty else { return (cache.record(of: nil, on: base, more: more), false) }
            try layers.adopt(place.path, summary)
            made = summary
        }
        if let output, let key = copies?.noteOutput(output, of: LayerID(made)) { more.append(key) }
        return (cache.record(of: LayerID(made), on: base, more: more), false)
    }

    /// Listing the copy of a stage takes about half as long again, and saves space only if further versions follow.
    private static func scan(_ upper: FilePath, of order: ExecRequest, for layers: LayerDirectory) throws -> Scanned {
        if case .copy = order.work, order.mayReuseFiles,
            let directory = try ListedDirectory(upper, onlyIfSeenIn: order.work.copiesFromStage ? layers : nil)
        {
            return .listed(directory)
        }
        return .whole(try LayerWriter(times: .kept) { try Task.checkCancellation() }.summarize(upper))
    }
}

extension LayerID {
    fileprivate init(_ summary: LayerSummary) { self.init(diffID: summary.diffID, byteCount: summary.byteCount) }
}
