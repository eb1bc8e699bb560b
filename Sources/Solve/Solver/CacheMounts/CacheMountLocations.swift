// Tracks which nodes have which writes to cache mounts.
import Digests
import Reports
import Scheduling
import Stages

/// The table holds what nodes have reported, and what the build's own steps have written. It may be out of date, so the
/// node that runs a step checks again.
struct CacheMountLocations: Sendable {
    /// These are the nodes that have one snapshot with all the writes that a step needs.
    struct Holders: Sendable {
        /// Ascending. Empty when the data is lost.
        var nodes: [Scheduler.NodeID] = []
        /// Those of `nodes` that other nodes can fetch it from.
        var senders: [Scheduler.NodeID] = []
        /// Milliseconds.
        var moveTime: Int64 = 0
        /// As `SnapshotSummary.isPersonal`, on all of them.
        var isPersonal = false
    }

    private struct Known: Sendable {
        let node: Scheduler.NodeID
        let summary: SnapshotSummary
    }

    /// Milliseconds: a node's estimate is not trusted beyond an hour.
    private static let moveTimeMax: Int64 = 3_600_000

    /// By cache. One snapshot may stand here several times, with the writes of different questions.
    private var known: [BlobDigest: [Known]] = [:]
    /// By cache, the writes of each question that all nodes were asked.
    private var asked: [BlobDigest: [Set<BlobDigest>]] = [:]
    /// By cache and write, the newest generation in which a node ever reported it.
    private var reported: [BlobDigest: [BlobDigest: Int64]] = [:]

    mutating func note(_ reports: [Scheduler.NodeID: CacheMountReport], for query: CacheMountQuery) {
        for item in query.items {
            asked[item.cache, default: []].append(Set(item.writes))
            for (node, report) in reports.sorted(by: { $0.key.raw < $1.key.raw }) {
                for summary in report.items.filter({ $0.cache == item.cache }).flatMap(\.snapshots) {
                    add(summary, at: node, in: item.cache)
                }
            }
        }
    }

    private mutating func add(_ summary: SnapshotSummary, at node: Scheduler.NodeID, in cache: BlobDigest) {
        for id in summary.writes {
            let newest = max(reported[cache]?[id] ?? 0, summary.generation)
            reported[cache, default: [:]][id] = newest
        }
        guard known[cache]?.contains(where: { $0.node == node && $0.summary == summary }) != true else { return }
        known[cache, default: []].append(Known(node: node, summary: summary))
    }

    /// Drops the snapshots that have any of the query's writes. Their other writes must then be asked for again.
    mutating func forget(_ query: CacheMountQuery, _ writers: CacheMountWriters) {
        for item in query.items {
            var doubted: Set<BlobDigest> = []
            known[item.cache]?.removeAll { known in
                let ids = known.summary.writes
                guard writers.nodes[known.node] == nil || ids.contains(where: item.writes.contains) else {
                    return false
                }
                doubted.formUnion(ids)
                return true
            }
            asked[item.cache]?.removeAll { !$0.isDisjoint(with: doubted) }
        }
    }

    /// A step ran on `node`, which has the snapshot that covers `need` and the step's own.
    mutating func noteRun(
        on node: Scheduler.NodeID, _ need: CacheMountNeed, wrote write: BlobDigest?, _ result: StageResult
    ) {
        let isPersonal = result.statement.map { CachePartition(name: $0.partition).isPersonal } ?? false
        var base = known[need.cache]?.first { $0.summary.covers(need.writes) }?.summary
        var own = write.map {
            SnapshotSummary(writes: [$0], needed: need.writes, generation: need.generation)
        }
        own?.moveTime = result.cacheMoveTime
        own?.isPersonal = isPersonal
        base?.isPersonal = isPersonal
        known[need.cache, default: []] += [base, own].compactMap(\.self).map { Known(node: node, summary: $0) }
    }

    /// Nil when the nodes must be asked: they never were, or those that had the data have left and may have handed it over.
    func holders(of writes: [BlobDigest], in cache: BlobDigest, generation: Int64, _ writers: CacheMountWriters)
        -> Holders?
    {
        let covering = (known[cache] ?? []).filter { known in
            known.summary.generation >= generation && known.summary.covers(writes)
        }
        func sends(_ known: Known) -> Bool { writers.movesSnapshots(known.node) }
        let present = covering.filter { writers.nodes[$0.node] != nil }
        let usable = present.filter { sends($0) || writers.hasSlots($0.node) }
        let isAsked = asked[cache]?.contains { $0.isSuperset(of: writes) } ?? false
        guard !usable.isEmpty || isAsked && present.count == covering.count else { return nil }
        func nodes(_ all: [Known]) -> [Scheduler.NodeID] { Set(all.map(\.node)).sorted { $0.raw < $1.raw } }
        return Holders(
            nodes: nodes(usable), senders: nodes(usable.filter(sends)),
            moveTime: min(max(usable.map(\.summary.moveTime).max() ?? 0, 0), Self.moveTimeMax),
            isPersonal: !usable.isEmpty && usable.allSatisfy(\.summary.isPersonal))
    }

    /// It never becomes false during a round, so a choice that follows it does not go back and forth.
    func isReported(_ write: BlobDigest, in cache: BlobDigest, generation: Int64) -> Bool {
        reported[cache]?[write].map { $0 >= generation } ?? false
    }
}
