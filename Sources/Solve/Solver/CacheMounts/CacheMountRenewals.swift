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
    /// The first retry keeps other builds from the copy, and the second all other images, so a third is seldom needed.
    private static let overwritesMax = 4

    private let reset: BuildRequest.MountReset?
    private var generations: [BlobDigest: Int64] = [:]
    /// Caches to empty, and whether that has begun.
    private var resets: [BlobDigest: Bool] = [:]
    private var rerun: Set<Step> = []
    /// By image whose steps were not known, the caches whose writers run again.
    private var rerunImages: [Int: Set<BlobDigest>] = [:]
    private var retried: Set<Step> = []
    /// By reader, how often its writers were overwritten.
    private var overwrites: [Step: Int] = [:]
    private(set) var protections: [BlobDigest: CacheMountJob.Protection] = [:]
    /// The caches in which linked builds have run writers again for this one.
    private var askedOfLinks: Set<BlobDigest> = []
    /// The caches in which a linking build waits for this one's writes. That build ends their reservations.
    private(set) var awaitedByLinks: Set<BlobDigest> = []

    init(reset: BuildRequest.MountReset?) { self.reset = reset }

    func generation(of cache: BlobDigest) -> Int64 { generations[cache] ?? 0 }

    /// The caches whose reservations end with this build.
    var reserved: Set<BlobDigest> { askedOfLinks.union(protections.keys).subtracting(awaitedByLinks) }

    func isEmptied(_ cache: BlobDigest) -> Bool { resets[cache] != nil }

    func linked(as build: BlobDigest, written: [MountedCache]) -> LinkedCacheMounts {
        LinkedCacheMounts(
            build: build, written: written, generations: generations, emptied: Set(resets.filter(\.value).keys))
    }

    /// Notes the mounts to empty, and then makes the writers that are to run again ignore the cache.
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
        guard !caches.isEmpty || rerun.contains(where: { $0.image == image.number }) else { return }
        for (number, stage) in expansion.stages.enumerated() {
            // An unstaged image would otherwise be a cache hit, and none of its steps would run.
            let hasSteps = image.target.configType == .dockerfile && stage.publicity == .published
            let isWriter = stage.caches.contains { $0.isWritable && caches.contains($0.id) }
            if hasSteps || isWriter || rerun.contains(Step(stage.title, of: image)) {
                expansion.stages[number].ignoresCache = true
            }
        }
    }

    /// True when a cache has begun a new generation, which the nodes must be told.
    ///
    /// A generation is taken once in a build: another build's reset must not take this one's writes from its next steps.
    mutating func note(_ reports: [Scheduler.NodeID: CacheMountReport], for query: CacheMountQuery) -> Bool {
        var isRenewed = false
        for cache in query.items.map(\.cache) where generations[cache] == nil || resets[cache] == false {
            let reported = reports.values.flatMap(\.items).filter { $0.cache == cache }.map(\.generation)
            let newest = min(max(reported.max() ?? 0, generation(of: cache)), Self.generationMax)
            generations[cache] = newest
            guard resets[cache] == false else { continue }
            generations[cache] = reset?.commonGeneration.flatMap { $0 >= newest ? $0 : nil } ?? newest + 1
            resets[cache] = true
            isRenewed = true
        }
        return isRenewed
    }

    // MARK: Running writers again

    private func step(_ index: StageIndex, _ writers: CacheMountWriters) -> Step {
        Step(writers[index].stage.title, of: writers.images[index.image])
    }

    /// False when the reader has had its retry after lost files.
    mutating func takeRetry(of reader: StageIndex, _ writers: CacheMountWriters) -> Bool {
        retried.insert(step(reader, writers)).inserted
    }

    /// False when the reader's writers were overwritten too often.
    mutating func protect(_ caches: Set<BlobDigest>, for reader: StageIndex, _ writers: CacheMountWriters) -> Bool {
        let count = overwrites[step(reader, writers), default: 0] + 1
        overwrites[step(reader, writers)] = count
        for cache in caches where protections[cache] != .image { protections[cache] = count > 1 ? .image : .build }
        return count <= Self.overwritesMax
    }

    /// Whether the reader's writers have already run again because of a conflict.
    func hadConflict(_ reader: StageIndex, _ writers: CacheMountWriters) -> Bool {
        overwrites[step(reader, writers)] != nil
    }

    mutating func protect(forLinks caches: Set<BlobDigest>) {
        awaitedByLinks.formUnion(caches)
        for cache in caches where protections[cache] == nil { protections[cache] = .build }
    }

    /// The step's new result is a cache hit in later rounds. A published stage must go on ignoring its older tags.
    mutating func noteRun(of index: StageIndex, _ writers: CacheMountWriters) {
        if !rerun.isEmpty, writers[index].stage.publicity == .step { rerun.remove(step(index, writers)) }
    }

    mutating func runAgain(_ lost: CacheMountWriters.Rerun, _ writers: CacheMountWriters) {
        rerun.formUnion(lost.stages.filter { writers[$0].stage.linkedImage == nil }.map { step($0, writers) })
        if lost.stages.contains(where: { writers[$0].stage.linkedImage != nil }) { askedOfLinks.formUnion(lost.caches) }
        for image in lost.images { rerunImages[image, default: []].formUnion(lost.caches) }
    }
}
