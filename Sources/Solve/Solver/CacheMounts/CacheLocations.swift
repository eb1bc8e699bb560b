// Which nodes have which writes to cache mounts, as far as the build has heard.
import Digests
import Scheduling
import Stages

/// A write as the solver looks for it.
struct NeededWrite: Sendable {
    let id: BlobDigest
    /// For a writer that may have recorded nothing: the one host whose copy is taken to have its files, and when it ran.
    var untracked: (node: Scheduler.NodeID, at: Int64)?

    func write(for node: Scheduler.NodeID) -> CacheWrite {
        CacheWrite(id: id, untrackedAt: untracked?.node == node ? untracked?.at : nil)
    }
}

struct CacheLocations: Sendable {
    struct Holders: Sendable {
        /// Ascending. Empty when the data is lost.
        var nodes: [Scheduler.NodeID] = []
        /// Those of `nodes` that other nodes can fetch it from.
        var senders: [Scheduler.NodeID] = []
        /// False when they only have stand-ins.
        var isComplete = false
        /// Milliseconds.
        var moveTime: Int64 = 0
    }

    private struct Known: Sendable {
        let node: Scheduler.NodeID
        var copy: CacheCopy
    }

    /// Milliseconds: a node's estimate is not trusted beyond an hour.
    private static let moveTimeMax: Int64 = 3_600_000

    /// By cache. One copy may stand here several times, with the writes of different questions.
    private var known: [BlobDigest: [Known]] = [:]
    /// By cache, the writes that all nodes were asked for, and those of this build's runs.
    private var asked: [BlobDigest: Set<BlobDigest>] = [:]

    /// The answers replace what was known of the query's writes.
    mutating func note(_ reports: [Scheduler.NodeID: CacheReport], for query: CacheQuery, _ writers: CacheWriters) {
        for item in query.items {
            let ids = Set(item.writes)
            asked[item.cache, default: []].formUnion(ids)
            var copies = (known[item.cache] ?? []).compactMap { known -> Known? in
                guard writers.nodes[known.node] != nil else { return nil }
                // An older node can't confirm what this build wrote there.
                guard writers.tracksWrites(known.node) else { return known }
                var copy = CacheCopy(
                    writes: known.copy.writes.filter { !ids.contains($0) },
                    missing: known.copy.missing.contains(where: ids.contains) ? [] : known.copy.missing,
                    generation: known.copy.generation)
                copy.moveTime = known.copy.moveTime
                let isSame = copy.isComplete == known.copy.isComplete
                return isSame && !(copy.writes.isEmpty && copy.isComplete) ? Known(node: known.node, copy: copy) : nil
            }
            for (node, report) in reports.sorted(by: { $0.key.raw < $1.key.raw }) {
                copies += report.items.filter { $0.cache == item.cache }.flatMap(\.copies).map {
                    Known(node: node, copy: $0)
                }
                guard !writers.tracksWrites(node), report.warmth.keys.contains(where: { $0.cache == item.cache }) else {
                    continue
                }
                var copy = CacheCopy()
                copy.untrackedUntil = .max
                copies.append(Known(node: node, copy: copy))
            }
            known[item.cache] = copies
        }
    }

    /// A step ran on `node` with a copy that covers `need`.
    mutating func noteRun(on node: Scheduler.NodeID, _ need: CacheNeed, wrote write: BlobDigest?, moveTime: Int64) {
        let source = known[need.cache]?.first {
            $0.copy.covers(need.writes) && $0.copy.isComplete == (need.fallback == .none)
        }
        let ids = need.writes.map(\.id)
        let missing = need.fallback == .none ? [] : source?.copy.missing ?? ids
        var copy = CacheCopy(missing: missing, generation: need.generation)
        copy.add((ids.isEmpty ? [] : source?.copy.writes ?? []) + ids + [write].compactMap(\.self))
        copy.moveTime = max(moveTime, ids.isEmpty ? 0 : source?.copy.moveTime ?? 0)
        known[need.cache, default: []].insert(Known(node: node, copy: copy), at: 0)
        if let write { asked[need.cache, default: []].insert(write) }
    }

    /// Nil when the nodes must be asked: they never were, or those that had the data have left and may have handed it over.
    func holders(of writes: [NeededWrite], in cache: BlobDigest, generation: Int64, _ writers: CacheWriters) -> Holders?
    {
        let covering = (known[cache] ?? []).filter { known in
            known.copy.generation >= generation && known.copy.covers(writes.map { $0.write(for: known.node) })
        }
        let exact = writes.map { CacheWrite(id: $0.id) }
        func sends(_ known: Known) -> Bool { writers.movesCopies(known.node) && known.copy.covers(exact) }
        let present = covering.filter { writers.nodes[$0.node] != nil }
        var usable = present.filter { sends($0) || writers.hasSlots($0.node) }
        if usable.contains(where: \.copy.isComplete) { usable.removeAll { !$0.copy.isComplete } }
        let isAsked = writes.allSatisfy { asked[cache]?.contains($0.id) == true }
        guard usable.first?.copy.isComplete == true || isAsked && present.count == covering.count else { return nil }
        func nodes(_ copies: [Known]) -> [Scheduler.NodeID] { Set(copies.map(\.node)).sorted { $0.raw < $1.raw } }
        return Holders(
            nodes: nodes(usable), senders: nodes(usable.filter(sends)),
            isComplete: usable.first?.copy.isComplete ?? false,
            moveTime: min(max(usable.map(\.copy.moveTime).max() ?? 0, 0), Self.moveTimeMax))
    }

    /// Whether some copy was said to have the write, or to stand in for it.
    func wasFound(_ write: BlobDigest, in cache: BlobDigest, generation: Int64) -> Bool {
        known[cache]?.contains { $0.copy.generation >= generation && $0.copy.covers([CacheWrite(id: write)]) } ?? false
    }
}
