// Finds the write ID that stands for each writer of a cache mount.
import Digests
import Reports
import Scheduling
import Stages

/// A writer's ID is that of its run in this build, that in the record of its cache hit, or the image ID of its tag. A
/// placeholder stands for a run that recorded no write.
struct CacheMountWriteTable: Sendable {
    /// Milliseconds from the end of a step to the publication of its stage. After a slower one its writes count as lost.
    private static let publishTimeMax: Int64 = 300_000

    /// What nodes have cached of the writing steps.
    private var hits: [StageDigest: [StepCandidate]] = [:]
    /// Unix milliseconds at which a step of that name last used the cache on each node.
    private var lastUses: [CacheMountUse: [Scheduler.NodeID: Int64]] = [:]

    mutating func note(_ candidates: [StepCandidate], of image: ImageState) {
        for number in image.cacheGraph.caches.indices where !image.cacheGraph.caches[number].isEmpty {
            guard let digest = image.states[number].digest else { continue }
            let bypassesCache = image.states[number].bypassesCache
            hits[digest] = bypassesCache ? [] : candidates.filter { $0.key == digest && $0.isAvailable }
        }
    }

    mutating func note(_ reports: [Scheduler.NodeID: CacheMountReport], now: Int64) {
        for (node, report) in reports {
            for (use, found) in report.warmth { lastUses[use, default: [:]][node] = found.idle.map { now - $0 } }
        }
    }

    /// Stands for a run that recorded no write, and for a step of which nothing is known.
    static func placeholder(_ digest: StageDigest) -> BlobDigest {
        BlobDigest(of: Array("write of \(digest.hex)".utf8))
    }

    /// All that `write` may give for the writer, before it is known which of its cache hits counts.
    func candidates(_ index: StageIndex, _ writers: CacheMountWriters) -> [BlobDigest] {
        let (stage, state) = writers[index]
        if let linked = stage.linkedImage { return [linked.key] }
        if case .reused = state.fate { return [state.published?.facts.imageID].compactMap(\.self) }
        guard let digest = state.digest else { return [] }
        let result = writers.maker(of: index).flatMap { writers[$0].state.result }
        return [Self.placeholder(digest)] + [result?.cacheWrite].compactMap(\.self)
            + (hits[digest] ?? []).compactMap(\.record.cacheWrite)
    }

    /// Nil while the writer has yet to run or to be looked up.
    ///
    /// - Parameter isReported: of several runs of one step, one whose snapshot a node has is chosen.
    func write(
        of index: StageIndex, in cache: BlobDigest, _ writers: CacheMountWriters,
        isReported: (BlobDigest) -> Bool
    ) -> NeededWrite? {
        let (stage, state) = writers[index]
        if let linked = stage.linkedImage { return NeededWrite(id: linked.key) }
        let use = writers.caches(of: index).first { $0.id == cache }?.use
        guard let digest = state.digest, let use else { return nil }
        if let maker = writers.maker(of: index) {
            guard let result = writers[maker].state.result else { return nil }
            if let id = result.cacheWrite { return NeededWrite(id: id) }
            return untracked(Self.placeholder(digest), use, at: 0, writers) { _, _ in result.isCached }
        }
        guard stage.publicity == .step else {
            guard let published = state.published else { return nil }
            let id = published.facts.imageID
            let time = published.id.timestamp
            guard !isReported(id) else { return NeededWrite(id: id) }
            return untracked(id, use, at: time, writers) { _, usedAt in usedAt >= time - Self.publishTimeMax }
        }
        var found = hits[digest] ?? []
        if case .remembered(let layer) = state.fate { found.removeAll { $0.record.layer != layer } }
        let ids = StepChoice(found).ranked.compactMap(\.record.cacheWrite)
        if let id = ids.first(where: isReported) ?? ids.first { return NeededWrite(id: id) }
        return untracked(Self.placeholder(digest), use, at: 0, writers) { node, _ in found.contains { $0.node == node }
        }
    }

    /// Of the nodes that may have run the writer, the one where a step of its name used the cache last.
    private func untracked(
        _ id: BlobDigest, _ use: CacheMountUse, at time: Int64, _ writers: CacheMountWriters,
        mayHaveRun: (Scheduler.NodeID, _ usedAt: Int64) -> Bool
    ) -> NeededWrite {
        let last = (lastUses[use] ?? [:]).filter { mayHaveRun($0.key, $0.value) }.max {
            ($0.value, $0.key.raw) < ($1.value, $1.key.raw)
        }
        let node = writers.nodes.count == 1 ? writers.nodes.keys.first : last?.key
        return NeededWrite(id: id, untracked: node.map { ($0, time) })
    }
}
