// The source key and the output key of one `COPY --from` (Digests.md#steps).
import BlobStore
import Digests
import Layers
import Sandbox
import Stages
import SystemPackage

/// Finds the layer of an earlier copy that wrote the same files at other times: the steps above it then stand on the
/// layers that they are cached on.
///
/// A source key only predicts the output, from a copy that this host made. The layer always comes from the output key, so a
/// result that was refreshed since, here or on a peer, still wins.
struct CopyCache {
    /// The stage that is copied from.
    let source: RootDirectory
    private let order: StageOrder
    private let base: StepBase
    private let lookup: StepLookup
    private let layers: LayerFolder
    private let sourceKey: StageDigest?

    init(_ work: CopyWork, of order: StageOrder, on base: StepBase, source: MountedStage, lookup: StepLookup) {
        (self.source, self.order, self.base, self.lookup) = (source.root, order, base, lookup)
        layers = lookup.memory.store.layers
        // With these flags, a copy may read a small part of its sources.
        let isHashed = !work.keepsParents && work.excludes.isEmpty && !order.ignoresCache
        // Errors are left for the copy to report.
        let digests = isHashed ? try? SourceTree.all(of: work.patterns, in: source.lower)?.map(source.digest) : nil
        sourceKey = digests.flatMap(order.sourceKey)
    }

    /// The digest of the layer of `files`, with all times set to zero.
    static func output(of files: FilePath) throws -> BlobDigest {
        try LayerWriter(times: .fixed(0)) { try Task.checkCancellation() }.summarize(files).diffID
    }

    func resultBeforeCopy() async -> RememberedStep? {
        guard let sourceKey, let earlier = lookup.memory.local.remembered([sourceKey], by: lookup.scope)[sourceKey],
            lookup.memory.isOwn(earlier, as: sourceKey, by: lookup.scope), earlier.step.base == base,
            let layer = earlier.step.layer, let output = output(of: layer)
        else { return nil }
        return await result(for: output)
    }

    func result(for output: BlobDigest) async -> RememberedStep? {
        guard !order.ignoresCache, let key = order.outputKey(of: output),
            let found = await lookup.find([key], where: { $0.base == base })?.result, let layer = found.step.layer,
            // This node is going to sign for the layer, so it does not take another's word for its files.
            lookup.memory.isOwn(found, as: key, by: lookup.scope) || self.output(of: layer) == output
        else { return nil }
        keepSource(of: layer, output)
        return note(layer, as: key, refreshedAt: found.step.refreshedAt)
    }

    /// Tells the remote cache that the step's result has this output key, and gives that result.
    @discardableResult
    private func note(_ layer: LayerName, as key: StageDigest, refreshedAt: Int64) -> RememberedStep {
        let step = RememberedStep(layer: layer, on: base, reading: order.sourceChains ?? [], refreshedAt: refreshedAt)
        lookup.memory.remote?.note(step, as: [order.digest, key].compactMap(\.self), by: lookup.scope)
        return step
    }

    func keep(_ layer: LayerName, for output: BlobDigest, refreshedAt: Int64) throws {
        guard let key = order.outputKey(of: output) else { return }
        try lookup.memory.keep(
            RememberedStep(layer: layer, on: base, refreshedAt: refreshedAt), as: [key], by: lookup.scope)
        note(layer, as: key, refreshedAt: refreshedAt)
        keepSource(of: layer, output)
    }

    private func keepSource(of layer: LayerName, _ output: BlobDigest) {
        guard let sourceKey, self.output(of: layer, known: output) == output else { return }
        try? lookup.memory.local.keep(RememberedStep(layer: layer, on: base), as: [sourceKey], by: lookup.scope)
    }

    private func output(of layer: LayerName, known: BlobDigest? = nil) -> BlobDigest? {
        guard let files = try? layers.checkedPath(layer.diffID) else { return nil }
        return try? LayerDigests(of: layers).digest("output", of: [files]) { try known ?? Self.output(of: files) }
    }
}
