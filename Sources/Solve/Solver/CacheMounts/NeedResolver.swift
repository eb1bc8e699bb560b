// Finds the writes that a stage needs in its cache mounts, and builds the queries that ask nodes for them.
import Digests
import Reports
import Scheduling
import Stages

/// This is what one stage needs in one cache mount, and which nodes have it, as far as the build knows at the moment.
struct MountNeed {
    let cache: MountedCache
    let lineage: CacheMountWriters.Lineage
    let writes: [BlobDigest]
    /// Nil while a writer has yet to run, and when the nodes must be asked.
    let holders: CacheMountLocations.Holders?

    /// False where the writers are those of an image that this build does not make.
    var canRerun: Bool { !lineage.all.isEmpty || lineage.bases.contains { $0.image != nil } }
    /// No node has the snapshot of its writers. A remote cache may.
    var isMissing: Bool { !writes.isEmpty && holders?.nodes.isEmpty == true }
    var mustRerun: Bool { canRerun && isMissing }
}

/// The resolver is a read-only snapshot of what the build knows about cache mounts. It must be created anew after that
/// changes.
struct NeedResolver {
    private let table: CacheMountWriteTable
    private let locations: CacheMountLocations
    private let renewals: CacheMountRenewals
    private let writers: CacheMountWriters

    init(
        _ table: CacheMountWriteTable, _ locations: CacheMountLocations, _ renewals: CacheMountRenewals,
        _ writers: CacheMountWriters
    ) {
        self.table = table
        self.locations = locations
        self.renewals = renewals
        self.writers = writers
    }

    /// - Parameter isLost: no node could get the data, whatever they report.
    func needs(of index: StageIndex, isLost: Bool) -> [MountNeed] {
        writers.caches(of: index).map { cache in
            let partners = writers.images[index.image].cacheGraph.partners(of: index.number, cache.id).filter {
                write(of: StageIndex(image: index.image, number: $0), in: cache.id) != nil
            }
            let lineage = resolved(writers.lineage(below: index, cache.id, with: partners), cache.id)
            var writes = lineage.latest.compactMap { write(of: $0, in: cache.id) }
            let isKnown = writes.count == lineage.latest.count
            writes += lineage.bases.map(\.id)
            let holders =
                isLost
                ? CacheMountLocations.Holders()
                : locations.holders(of: writes, in: cache.id, generation: renewals.generation(of: cache.id), writers)
            return MountNeed(cache: cache, lineage: lineage, writes: writes, holders: isKnown ? holders : nil)
        }
    }

    /// Leaves out the earlier writers whose own snapshots are still there.
    func missingWriters(of need: MountNeed) -> CacheMountWriters.Lineage {
        var lineage = need.lineage
        lineage.all.removeAll { writer in
            !need.lineage.latest.contains(writer)
                && write(of: writer, in: need.cache.id).map { isReported($0, in: need.cache.id) } == true
        }
        return lineage
    }

    /// With either writers or one base.
    private func lineage(below index: StageIndex, _ cache: BlobDigest) -> CacheMountWriters.Lineage {
        resolved(writers.lineage(below: index, cache), cache)
    }

    /// What the stage's cache key gets for the writes below it.
    func salt(of index: StageIndex) -> BlobDigest? {
        let names = writers.caches(of: index).flatMap { cache in
            let below = lineage(below: index, cache.id)
            return below.latest.map { name(of: $0, in: cache.id) } + below.bases.map(\.id.hex)
        }
        return names.isEmpty ? nil : BlobDigest(of: Array(names.joined(separator: " ").utf8))
    }

    /// For `uses` of the image's steps, and all writes that these may need.
    func query(_ uses: [CacheMountUse], of image: Int) -> CacheMountQuery {
        var uses = Set(uses)
        var ids = [BlobDigest: Set<BlobDigest>]()
        for number in writers.images[image].cacheGraph.caches.indices {
            let index = StageIndex(image: image, number: number)
            for cache in writers.caches(of: index) {
                let lineage = writers.lineage(below: index, cache.id)
                ids[cache.id, default: []].formUnion(lineage.bases.map(\.id))
                for writer in lineage.latest + [index] {
                    ids[cache.id]?.formUnion(table.candidates(writer, writers))
                    uses.formUnion(writers.caches(of: writer).map(\.use))
                }
            }
        }
        let items = ids.sorted { $0.key < $1.key }.prefix(CacheMountNeed.countMax).map { cache, ids in
            CacheMountQuery.Item(
                cache: cache, writes: Array(ids.sorted().prefix(SnapshotSummary.writesMax)),
                generation: renewals.generation(of: cache))
        }
        let sorted = uses.sorted { ($0.cache, $0.step) < ($1.cache, $1.step) }
        return CacheMountQuery(uses: Array(sorted.prefix(CacheMountUse.countMax)), items: items)
    }

    /// Tells the nodes which of their snapshots have the writes of a published stage: later builds know only its image ID.
    func alias(_ index: StageIndex, as id: BlobDigest) -> CacheMountQuery? {
        let graph = writers.images[index.image].cacheGraph
        let mounted = writers[index].stage.collectsSteps ? Array(graph.caches.joined()) : graph.caches(of: index.number)
        let items = Set(mounted.filter(\.isWritable).map(\.id)).sorted().compactMap { cache -> CacheMountQuery.Item? in
            let lineage = resolved(writers.lineage(upTo: index, cache), cache)
            let writes = lineage.latest.compactMap { write(of: $0, in: cache) }
            return writes.isEmpty ? nil : CacheMountQuery.Item(cache: cache, writes: writes, alias: id)
        }
        return items.isEmpty ? nil : CacheMountQuery(items: Array(items.prefix(CacheMountNeed.countMax)))
    }

    private func resolved(_ lineage: CacheMountWriters.Lineage, _ cache: BlobDigest) -> CacheMountWriters.Lineage {
        guard let base = lineage.bases.first(where: { $0.isWriter || isReported($0.id, in: cache) }) else {
            return CacheMountWriters.Lineage(latest: lineage.latest, all: lineage.all)
        }
        return CacheMountWriters.Lineage(bases: [base])
    }

    private func write(of index: StageIndex, in cache: BlobDigest) -> BlobDigest? {
        table.write(of: index, in: cache, writers) { isReported($0, in: cache) }
    }

    private func isReported(_ id: BlobDigest, in cache: BlobDigest) -> Bool {
        locations.isReported(id, in: cache, generation: renewals.generation(of: cache))
    }

    /// A published writer by what all builds know of it, whether they ran it or reuse it: equal steps above it run once.
    private func name(of writer: StageIndex, in cache: BlobDigest) -> String {
        let (stage, state) = writers[writer]
        guard stage.publicity == .published, stage.linkedImage == nil else {
            return write(of: writer, in: cache)?.hex ?? ""
        }
        return (state.digest?.hex ?? "") + (stage.selection.inputs?.hex ?? "")
    }
}
