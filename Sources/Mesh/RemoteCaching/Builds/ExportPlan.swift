// Decides what an export adds to a remote cache, given what the cache already has.
import Digests

/// The plan keeps an export small, and keeps it from superseding better results. Readers are correct whatever is
/// written, so they do not depend on it.
struct ExportPlan: Sendable {
    /// A batch has the entries of one segment, without their blobs.
    struct Batch: Sendable {
        var new: [RemoteCacheEntry] = []
        /// The steps that the new ones depend on, the nearest first. With them the new steps stay usable when another writer
        /// supersedes those, or pruning deletes them.
        var inputs: [RemoteCacheEntry] = []
    }

    private static let omittedMax = 1_000

    private(set) var batches: [Batch] = []
    private let steps: [StageDigest: UsedSteps.Step]
    private var entries: [StageDigest: [RemoteCacheEntry]] = [:]

    /// - Parameters:
    ///   - hasAllSteps: `mode=max`.
    ///   - isFresh: as in `RemoteCacheLookup.has`.
    init(
        _ steps: [StageDigest: UsedSteps.Step], in order: [StageDigest], hasAllSteps: Bool,
        beside cache: RemoteCacheLookup,
        isFresh: (RemoteCacheEntry) -> Bool
    ) {
        self.steps = steps
        var outdated: Set<StageDigest> = []
        var checked: Set<StageDigest> = []
        var new: [StageDigest] = []
        for digest in order {
            guard let step = steps[digest] else { continue }
            let bare = step.record.map {
                RemoteCacheEntry(keys: UsedSteps.keys(digest, $0), content: .step($0)).omitting
            }
            let all = step.entries + [bare].compactMap(\.self)
            if all.contains(where: cache.outdates) || step.inputs.contains(where: outdated.contains) {
                outdated.insert(digest)
            }
            var own = !outdated.contains(digest) && (hasAllSteps || step.isInImage) ? step.entries : []
            // Two steps can share a content key. Only the first is checked, or each export would replace one with the
            // other.
            let isMissing = own.filter { checked.insert($0.keys[0]).inserted }.contains {
                !cache.has($0, isFresh: isFresh)
            }
            // A step that is exported only under its content key would be missing from a lookup by digests.
            if let bare, !own.contains(where: { $0.keys.contains(digest) }) { own.append(bare) }
            entries[digest] = own.map(cache.backdating)
            if isMissing || own.contains(where: cache.isRefresh) { new.append(digest) }
        }
        batches = stride(from: 0, to: new.count, by: RemoteCacheSegment.stepsMax).map {
            batch(of: new[$0...].prefix(RemoteCacheSegment.stepsMax))
        }
    }

    private func batch(of new: ArraySlice<StageDigest>) -> Batch {
        var batch = Batch(new: new.flatMap { entries[$0] ?? [] })
        var seen = Set(new)
        var open = new.flatMap { steps[$0]?.inputs ?? [] }[...]
        var layerCount = 0
        var omittedCount = 0
        while let next = open.popFirst() {
            guard seen.insert(next).inserted, let own = entries[next] else { continue }
            open += steps[next]?.inputs ?? []
            if own.allSatisfy(\.isOmitted) {
                omittedCount += 1
                if omittedCount <= Self.omittedMax { batch.inputs += own }
            } else {
                layerCount += 1
                if layerCount <= RemoteCacheSegment.inputsMax { batch.inputs += own }
            }
        }
        return batch
    }
}
