// Finds which stages of one image write to each cache mount, and which stages depend on them.
import Digests
import Stages

/// The graph follows from an image's stages alone, whatever is cached. Stages are known by their numbers, and a linked
/// image counts as one writer.
struct CacheMountGraph: Sendable {
    /// By stage.
    private(set) var caches: [[MountedCache]] = []
    /// By stage and cache, the writers among its ancestors.
    private var ancestors: [[BlobDigest: Set<Int>]] = []
    /// By cache, sets of writers that do not all depend on each other, and that a later stage needs in one snapshot.
    private var groups: [BlobDigest: [Set<Int>]] = [:]

    init(_ stages: [Stage] = []) {
        let caches = stages.map { $0.linkedImage?.cacheMounts?.written ?? $0.caches }
        let links = Set(stages.indices.filter { stages[$0].linkedImage != nil })
        guard caches.contains(where: { !$0.isEmpty }) else { return }
        self.caches = caches
        for (number, stage) in stages.enumerated() {
            var below: [BlobDigest: Set<Int>] = [:]
            for input in stage.inputs.map(\.number) {
                var writers = ancestors[input]
                for cache in caches[input] where cache.isWritable { writers[cache.id, default: []].insert(input) }
                for (cache, added) in writers {
                    let known = below[cache] ?? []
                    below[cache] = known.union(joinable(added, to: known, cache, links: links))
                }
            }
            ancestors.append(below)
            for cache in caches[number] { group(below[cache.id] ?? [], cache.id) }
        }
    }

    /// Two linked images have run apart, so no snapshot need have the writes of both, nor of the steps that continue them. The first
    /// input's link stays, which is the parent's if that has one.
    private func joinable(_ added: Set<Int>, to known: Set<Int>, _ cache: BlobDigest, links: Set<Int>) -> Set<Int> {
        guard !known.isDisjoint(with: links) else { return added }
        let others = links.subtracting(known)
        return added.filter { !others.contains($0) && writers(below: $0, cache).isDisjoint(with: others) }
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

    /// The writers that the stage must run before or after, although neither depends on the other.
    func partners(of stage: Int, _ cache: BlobDigest) -> [Int] {
        let group = groups[cache]?.first { $0.contains(stage) } ?? []
        return group.subtracting(writers(below: stage, cache))
            .filter { $0 != stage && !writers(below: $0, cache).contains(stage) }.sorted()
    }

    /// Those of `writers` that no other depends on, ascending. Each ran on a snapshot with the writes of its ancestors.
    func latest(of writers: Set<Int>, _ cache: BlobDigest) -> [Int] {
        var open = writers
        var latest = [Int]()
        while let last = open.max() {
            latest.append(last)
            open.remove(last)
            open.subtract(self.writers(below: last, cache))
        }
        return latest.reversed()
    }
}
