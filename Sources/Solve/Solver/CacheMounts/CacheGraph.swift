// Which stages of one image write to each cache mount, and which stages depend on them.
import Digests
import Stages

/// Stages are known by their numbers.
struct CacheGraph: Sendable {
    /// By stage.
    private(set) var caches: [[MountedCache]] = []
    /// By stage and cache, the writers among its ancestors.
    private var ancestors: [[BlobDigest: Set<Int>]] = []
    /// By cache, sets of writers that do not all depend on each other, and that a later stage needs in one copy.
    private var groups: [BlobDigest: [Set<Int>]] = [:]

    init(_ stages: [Stage] = []) {
        let caches = stages.map(\.caches)
        guard caches.contains(where: { !$0.isEmpty }) else { return }
        self.caches = caches
        for (number, stage) in stages.enumerated() {
            var below: [BlobDigest: Set<Int>] = [:]
            for input in stage.inputs.map(\.number) {
                below.merge(ancestors[input]) { $0.union($1) }
                for cache in caches[input] where cache.isWritable { below[cache.id, default: []].insert(input) }
            }
            ancestors.append(below)
            for cache in caches[number] { group(below[cache.id] ?? [], cache.id) }
        }
    }

    /// Writers that all the others depend on stay out: a stage that many build on must not chain those together.
    private mutating func group(_ writers: Set<Int>, _ cache: BlobDigest) {
        let last = latest(of: writers, cache)
        guard last.count > 1 else { return }
        var group = writers.filter { writer in !last.allSatisfy { self.writers(below: $0, cache).contains(writer) } }
        for other in groups[cache] ?? [] where !other.isDisjoint(with: group) { group.formUnion(other) }
        groups[cache] = (groups[cache] ?? []).filter { $0.isDisjoint(with: group) } + [group]
    }

    var isEmpty: Bool { caches.isEmpty }

    func caches(of stage: Int) -> [MountedCache] { caches.indices.contains(stage) ? caches[stage] : [] }

    func writes(_ stage: Int, to cache: BlobDigest) -> Bool {
        caches(of: stage).contains { $0.id == cache && $0.isWritable }
    }

    func writers(below stage: Int, _ cache: BlobDigest) -> Set<Int> { isEmpty ? [] : ancestors[stage][cache] ?? [] }

    /// The writers whose copy the stage must share, although neither depends on the other.
    func partners(of stage: Int, _ cache: BlobDigest) -> [Int] {
        let group = groups[cache]?.first { $0.contains(stage) } ?? []
        return group.subtracting(writers(below: stage, cache))
            .filter { $0 != stage && !writers(below: $0, cache).contains(stage) }.sorted()
    }

    /// Those of `writers` that no other depends on, ascending. Each ran on a copy with the writes of its ancestors.
    func latest(of writers: Set<Int>, _ cache: BlobDigest) -> [Int] {
        var (open, latest) = (writers, [Int]())
        while let last = open.max() {
            latest.append(last)
            open.remove(last)
            open.subtract(self.writers(below: last, cache))
        }
        return latest.reversed()
    }
}
