// The caches that a build empties, and the writers that it runs again. Both outlive its rounds.
import Digests
import Reports
import Scheduling
import Stages

struct CacheRenewals: Sendable {
    private struct Step: Hashable, Sendable {
        let image: Int
        let title: String

        /// The solver adds the platform to titles only after `prepare`.
        init(_ title: StageTitle, of image: ImageState) {
            (self.image, self.title) = (image.number, "\(image.target.name(of: title.image))/\(title.name)")
        }
    }

    /// Nodes' generations are not trusted beyond this, so that there is always a next one.
    private static let generationMax: Int64 = 1 << 60

    private var generations: [BlobDigest: Int64] = [:]
    /// Caches to empty, and whether that has begun.
    private var resets: [BlobDigest: Bool] = [:]
    private var rerun: Set<Step> = []
    private var retried: Set<Step> = []

    func generation(of cache: BlobDigest) -> Int64 { generations[cache] ?? 0 }

    func isEmptied(_ cache: BlobDigest) -> Bool { resets[cache] != nil }

    /// Makes the writers that are to run again ignore the cache.
    ///
    /// - Parameter emptiesMounts: stages that ignore the cache at the user's request start with empty mounts.
    mutating func prepare(_ expansion: inout Expansion, of image: ImageState, emptiesMounts: Bool) {
        for stage in expansion.stages where emptiesMounts && stage.ignoresCache {
            for cache in stage.caches where resets[cache.id] == nil { resets[cache.id] = false }
        }
        guard rerun.contains(where: { $0.image == image.number }) else { return }
        for (number, stage) in expansion.stages.enumerated() {
            // An unstaged image would otherwise be a cache hit, and none of its steps would run.
            let hasSteps = image.target.configType == .dockerfile && stage.publicity == .published
            if hasSteps || rerun.contains(Step(stage.title, of: image)) {
                expansion.stages[number].ignoresCache = true
            }
        }
    }

    /// True when a cache has begun a new generation, which the nodes must be told.
    ///
    /// A generation is taken once in a build: another build's reset must not take this one's writes from its next steps.
    mutating func note(_ reports: [Scheduler.NodeID: CacheReport], for query: CacheQuery) -> Bool {
        var isRenewed = false
        for cache in query.items.map(\.cache) where generations[cache] == nil || resets[cache] == false {
            let reported = reports.values.flatMap(\.items).filter { $0.cache == cache }.map(\.generation)
            let newest = min(max(reported.max() ?? 0, generation(of: cache)), Self.generationMax)
            generations[cache] = newest
            if resets[cache] == false { (generations[cache], resets[cache], isRenewed) = (newest + 1, true, true) }
        }
        return isRenewed
    }

    /// False when the reader has had its retry.
    mutating func runAgain(_ stages: [StageIndex], for reader: StageIndex, _ writers: CacheWriters) -> Bool {
        func step(_ index: StageIndex) -> Step { Step(writers[index].stage.title, of: writers.images[index.image]) }
        guard !stages.isEmpty, retried.insert(step(reader)).inserted else { return false }
        rerun.formUnion(stages.map(step))
        return true
    }
}
