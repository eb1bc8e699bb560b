// Tracks which nodes have which writes to cache mounts.
import Digests
import Scheduling
import Stages

/// This is a write to a cache mount that a step needs, as the solver looks for it.
struct NeededWrite: Sendable {
    let id: BlobDigest
    /// For a writer that may have recorded nothing: the one host whose copy is taken to have its files, and when it ran.
    var untracked: (node: Scheduler.NodeID, at: Int64)?

    func write(for node: Scheduler.NodeID) -> CacheMountWrite {
        CacheMountWrite(id: id, untrackedAt: untracked?.node == node ? untracked?.at : nil)
    }
}

/// The table holds what nodes have reported, and what the build's own steps have written. It may be out of date, so the
/// node that runs a step checks its copy again.
struct CacheMountLocations: Sendable {
    /// A conflict explains why no copy has a step's writes when the cause is another build and not a loss.
    enum Conflict: Sendable {
        case overwritten
        /// Independent writers are cache hits from different builds, and copies are never merged.
        case split
    }

    /// A sighting is the best state in which any node has reported a write.
    enum Sighting: Comparable, Sendable {
        case none
        /// It was overwritten, or a stand-in has taken its place.
        case damaged
        case intact
    }

    /// These are the nodes that have one copy with all the writes that a step needs, or stand-ins for them.
    struct Holders: Sendable {
        /// Ascending. Empty when the data is lost.
        var nodes: [Scheduler.NodeID] = []
        /// Those of `nodes` that other nodes can fetch it from.
        var senders: [Scheduler.NodeID] = []
        /// False when they only have stand-ins.
        var isComplete = false
        var conflict: Conflict?
        /// Milliseconds.
        var moveTime: Int64 = 0
    }

    private struct Known: Sendable {
        let node: Scheduler.NodeID
        let copy: CacheMountCopy
    }

    /// Milliseconds: a node's estimate is not trusted beyond an hour.
    private static let moveTimeMax: Int64 = 3_600_000

    /// By cache. One copy may stand here several times, with the writes of different questions.
    private var known: [BlobDigest: [Known]] = [:]
    /// By cache, the writes of each question that all nodes were asked.
    private var asked: [BlobDigest: [Set<BlobDigest>]] = [:]
    /// By cache and write, the newest generations in which a node ever reported it at all, and with intact files.
    private var reported: [BlobDigest: [BlobDigest: (any: Int64, intact: Int64)]] = [:]

    mutating func note(_ reports: [Scheduler.NodeID: CacheMountReport], for query: CacheMountQuery) {
        for item in query.items {
            asked[item.cache, default: []].append(Set(item.writes))
            for (node, report) in reports.sorted(by: { $0.key.raw < $1.key.raw }) {
                for copy in report.items.filter({ $0.cache == item.cache }).flatMap(\.copies) {
                    add(copy, at: node, in: item.cache)
                }
            }
        }
    }

    private mutating func add(_ copy: CacheMountCopy, at node: Scheduler.NodeID, in cache: BlobDigest) {
        let intact = Set(copy.writes.filter { copy.overwritten[$0] == nil })
        for id in copy.writes + copy.missing {
            var newest = reported[cache]?[id] ?? (0, .min)
            newest.any = max(newest.any, copy.generation)
            if intact.contains(id) { newest.intact = max(newest.intact, copy.generation, 0) }
            reported[cache, default: [:]][id] = newest
        }
        guard known[cache]?.contains(where: { $0.node == node && $0.copy == copy }) != true else { return }
        known[cache, default: []].append(Known(node: node, copy: copy))
    }

    /// Drops the copies that have any of the query's writes. Their other writes must then be asked for again.
    mutating func forget(_ query: CacheMountQuery, _ writers: CacheMountWriters) {
        for item in query.items {
            var doubted: Set<BlobDigest> = []
            known[item.cache]?.removeAll { known in
                let ids = known.copy.writes + known.copy.missing
                let isAffected = ids.contains(where: item.writes.contains) || known.copy.untrackedUntil != nil
                guard writers.nodes[known.node] == nil || isAffected else { return false }
                doubted.formUnion(ids)
                return true
            }
            asked[item.cache]?.removeAll { !$0.isDisjoint(with: doubted) }
        }
    }

    /// A step ran on `node` with a copy that covers `need`.
    mutating func noteRun(on node: Scheduler.NodeID, _ need: CacheMountNeed, wrote write: BlobDigest?, moveTime: Int64)
    {
        let source = known[need.cache]?.first {
            $0.copy.covers(need.writes) && $0.copy.isComplete == (need.fallback == .none)
        }
        let ids = need.writes.map(\.id)
        let missing = need.fallback == .none ? [] : source?.copy.missing ?? ids
        var copy = CacheMountCopy(missing: missing, generation: need.generation)
        let intact = source?.copy.writes.filter { source?.copy.overwritten[$0] == nil } ?? []
        copy.add((ids.isEmpty ? [] : intact) + ids + [write].compactMap(\.self))
        copy.moveTime = max(moveTime, ids.isEmpty ? 0 : source?.copy.moveTime ?? 0)
        known[need.cache, default: []].insert(Known(node: node, copy: copy), at: 0)
    }

    /// Nil when the nodes must be asked: they never were, or those that had the data have left and may have handed it over.
    func holders(
        of writes: [NeededWrite], in cache: BlobDigest, generation: Int64, for job: CacheMountJob,
        _ writers: CacheMountWriters
    ) -> Holders? {
        let current = (known[cache] ?? []).filter { $0.copy.generation >= generation }
        var covering = current.filter { known in known.copy.covers(writes.map { $0.write(for: known.node) }) }
        let exact = writes.map { CacheMountWrite(id: $0.id) }
        // One overwritten write is enough for a node to refuse the step, as in `CacheMountCopies.hasOverwritten`.
        let isOverwritten = current.contains { $0.copy.hasOverwritten(exact, for: job) }
        covering.removeAll { $0.copy.hasOverwritten(exact, for: job) }
        func sends(_ known: Known) -> Bool { writers.movesCopies(known.node) && known.copy.covers(exact) }
        let present = covering.filter { writers.nodes[$0.node] != nil }
        var usable = present.filter { sends($0) || writers.hasSlots($0.node) }
        if usable.contains(where: \.copy.isComplete) { usable.removeAll { !$0.copy.isComplete } }
        let isAsked = asked[cache]?.contains { $0.isSuperset(of: exact.map(\.id)) } ?? false
        guard !usable.isEmpty || isAsked && present.count == covering.count else { return nil }
        func nodes(_ copies: [Known]) -> [Scheduler.NodeID] { Set(copies.map(\.node)).sorted { $0.raw < $1.raw } }
        let isComplete = usable.first?.copy.isComplete ?? false
        return Holders(
            nodes: nodes(usable), senders: nodes(usable.filter(sends)), isComplete: isComplete,
            conflict: isComplete
                ? nil : isOverwritten ? .overwritten : Self.areSplit(writes, in: current) ? .split : nil,
            moveTime: min(max(usable.map(\.copy.moveTime).max() ?? 0, 0), Self.moveTimeMax))
    }

    /// Whether each write is in some copy, and no copy has them all.
    private static func areSplit(_ writes: [NeededWrite], in copies: [Known]) -> Bool {
        func has(_ known: Known, _ write: NeededWrite) -> Bool { known.copy.contains(write.write(for: known.node)) }
        return writes.count > 1 && writes.allSatisfy { write in copies.contains { has($0, write) } }
            && !copies.contains { known in writes.allSatisfy { has(known, $0) } }
    }

    /// It never gets worse during a round, so a choice that follows it does not go back and forth.
    func sighting(of write: BlobDigest, in cache: BlobDigest, generation: Int64) -> Sighting {
        guard let newest = reported[cache]?[write], newest.any >= generation else { return .none }
        return newest.intact >= generation ? .intact : .damaged
    }
}
