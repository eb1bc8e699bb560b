// Tracks the cache mounts that a build empties, and the writers that it runs again.
import Digests
import Reports
import Scheduling
import Stages

/// This state outlives the rounds of a build. So a cache is emptied at most once per build, and the reruns for each
/// reader are bounded.
struct CacheMountRenewals: Sendable {
    private struct Step: Hashable, Sendable {
        let image: Int
        let title: String

        /// The solver adds the platform to titles only after `prepare`.
        init(_ title: StageTitle, of image: ImageState) {
            self.image = image.number
            self.title = "\(image.target.name(of: title.image))/\(title.name)"
        }
    }

    /// Nodes' generations are not trusted beyond this, so that there is always a next one.
    private static let generationMax: Int64 = 1 << 60
    /// A snapshot can be lost again before its reader starts, as when a node is killed.
    private static let rerunsMax = 4

    private let reset: BuildRequest.MountReset?
    private var generations: [BlobDigest: Int64] = [:]
    /// Caches to empty, and whether that has begun.
    private var resets: [BlobDigest: Bool] = [:]
    /// By writer, its `Stage.rerunAt`.
    private var rerun: [Step: Int64] = [:]
    /// By image whose steps were not known, the caches whose writers run again.
    private var rerunImages: [Int: Set<BlobDigest>] = [:]
    /// By reader, how often its writers have run again.
    private var rerunCounts: [Step: Int] = [:]

    init(reset: BuildRequest.MountReset?) { self.reset = reset }

    func generation(of cache: BlobDigest) -> Int64 { generations[cache] ?? 0 }

    func isEmptied(_ cache: BlobDigest) -> Bool { resets[cache] != nil }

    func linked(written: [MountedCache]) -> LinkedCacheMounts {
        LinkedCacheMounts(written: written, generations: generations, emptied: Set(resets.filter(\.value).keys))
    }

    /// Notes the mounts to empty, and then marks the writers that are to run again.
    mutating func prepare(_ expansion: inout Expansion, of image: ImageState) {
        let links = expansion.stages.compactMap { $0.linkedImage?.cacheMounts }
        for cache in links.flatMap(\.emptied) { resets[cache] = true }
        for stage in expansion.stages where reset != nil && stage.ignoresCache {
            for cache in stage.caches where resets[cache.id] == nil { resets[cache.id] = false }
        }
        // Another build's reset must not take the writes of a linked image from this one's steps.
        let inherited = links.reduce(into: [BlobDigest: Int64]()) { $0.merge($1.generations, uniquingKeysWith: min) }
        for (cache, generation) in inherited where generations[cache] == nil { generations[cache] = generation }
        let caches = rerunImages[image.number] ?? []
        guard !caches.isEmpty || rerun.keys.contains(where: { $0.image == image.number }) else { return }
        for (number, stage) in expansion.stages.enumerated() {
            // An unstaged image would otherwise be a cache hit, and none of its steps would run.
            let hasSteps = image.target.configType == .dockerfile && stage.publicity == .published
            let isWriter = stage.caches.contains { $0.isWritable && caches.contains($0.id) }
            let time = rerun[Step(stage.title, of: image)]
            guard hasSteps || isWriter || time != nil else { continue }
            expansion.stages[number].rerunAt = time ?? 0
            // Only the step cache can tell a later run from the one whose snapshot is missing.
            if time == nil || stage.publicity != .step { expansion.stages[number].ignoresCache = true }
        }
    }

    /// True when a cache has begun a new generation, which the nodes must be told.
    ///
    /// A generation is taken once in a build: another build's reset must not take this one's writes from its next steps.
    mutating func note(_ reports: [Scheduler.NodeID: CacheMountReport], for query: CacheMountQuery, now: Int64) -> Bool
    {
        var isRenewed = false
        for cache in query.items.map(\.cache) where generations[cache] == nil || resets[cache] == false {
            let reported = reports.values.flatMap(\.items).filter { $0.cache == cache }.map(\.generation)
            let newest = min(max(reported.max() ?? 0, generation(of: cache)), Self.generationMax)
            generations[cache] = newest
            guard resets[cache] == false else { continue }
            // The time puts it above the generation of a node that is away.
            generations[cache] = reset?.commonGeneration.flatMap { $0 >= newest ? $0 : nil } ?? max(newest + 1, now)
            resets[cache] = true
            isRenewed = true
        }
        return isRenewed
    }

    // MARK: Running writers again

    private func step(_ index: StageIndex, _ writers: CacheMountWriters) -> Step {
        Step(writers[index].stage.title, of: writers.images[index.image])
    }

    /// False when the reader's writers have run again too often.
    mutating func takeRerun(for reader: StageIndex, _ writers: CacheMountWriters) -> Bool {
        rerunCounts[step(reader, writers), default: 0] += 1
        return rerunCounts[step(reader, writers), default: 0] <= Self.rerunsMax
    }

    /// The step's new result is a cache hit in later rounds. A published stage must go on ignoring its older tags.
    mutating func noteRun(of index: StageIndex, _ writers: CacheMountWriters) {
        if writers[index].stage.publicity == .step { rerun[step(index, writers)] = nil }
    }

    mutating func runAgain(_ lost: CacheMountWriters.Rerun, _ writers: CacheMountWriters) {
        for index in lost.stages where writers[index].stage.linkedImage == nil {
            let state = writers[writers.maker(of: index) ?? index].state
            let times = [state.refreshedAt, state.cachedRecord?.refreshedAt, state.result?.record?.refreshedAt]
            rerun[step(index, writers)] = min(times.compactMap(\.self).max() ?? 0, .max - 1) + 1
        }
        for image in lost.images { rerunImages[image, default: []].formUnion(lost.caches) }
    }
}
