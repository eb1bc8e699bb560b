// Finds the write ID that stands for each writer of a cache mount.
import Digests
import Reports
import Stages

/// A writer's ID is that of its run in this build, that in the record of its cache hit, or the image ID of its tag. A
/// placeholder stands for a run that recorded no write.
struct CacheMountWriteTable: Sendable {
    /// What nodes have cached of the writing steps.
    private var hits: [StageDigest: [StepCandidate]] = [:]

    mutating func note(_ candidates: [StepCandidate], of image: ImageState) {
        for number in image.cacheGraph.caches.indices where !image.cacheGraph.caches[number].isEmpty {
            guard let digest = image.states[number].digest else { continue }
            let bypassesCache = image.states[number].bypassesCache
            hits[digest] = bypassesCache ? [] : candidates.filter { $0.key == digest && $0.isAvailable }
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
    ) -> BlobDigest? {
        let (stage, state) = writers[index]
        if let linked = stage.linkedImage { return linked.key }
        guard let digest = state.digest, writers.caches(of: index).contains(where: { $0.id == cache }) else {
            return nil
        }
        if let maker = writers.maker(of: index) {
            return writers[maker].state.result.map { $0.cacheWrite ?? Self.placeholder(digest) }
        }
        guard stage.publicity == .step else { return state.published?.facts.imageID }
        var found = hits[digest] ?? []
        if case .remembered(let layer) = state.fate { found.removeAll { $0.record.layer != layer } }
        let ids = StepChoice(found).ranked.compactMap(\.record.cacheWrite)
        return ids.first(where: isReported) ?? ids.first ?? Self.placeholder(digest)
    }
}
