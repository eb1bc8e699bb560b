// Shards: chains of stages that one node runs in one go, and what they cost together.

/// A shard on its way to a node.
struct ShardOffer: Sendable {
    var shard: Scheduler.Shard
    /// Bytes: its stages run one after the other, so the greatest need counts.
    var memory: Int64 = 0
    /// Nanoseconds.
    var cost: Int64 = 0
    var isMovable = true
    /// Of all its stages together.
    var requirements = Scheduler.Requirements(capabilities: 0)
}

extension BuildGraph {
    /// A request lists, for each parent, the layers that earlier stages of its shard will make.
    private static let chainedParentsMax: Int32 = 8

    /// The shard that begins with a ready stage. Mutating only so that no copy of the graph is made for it.
    ///
    /// - Parameter common: platforms that all nodes run natively.
    mutating func offer(from head: Int, common: UInt32) -> ShardOffer {
        guard stages[head].leadsChain else { return offer(Scheduler.Shard(Scheduler.StageIndex(Int32(head)))) }
        return offer(chain(from: head, platforms: works[head].platforms | common))
    }

    mutating func offer(_ shard: Scheduler.Shard) -> ShardOffer {
        var offer = ShardOffer(shard: shard)
        let head = Int(shard[0].raw)
        offer.isMovable = stages[head].bound < 0
        for position in 0..<shard.count {
            let stage = Int(shard[position].raw)
            offer.cost = offer.cost.clampedSum(stages[stage].cost)
            if stages[head].slot == .run { offer.memory = max(offer.memory, works[stage].memory) }
            offer.requirements.capabilities |= works[stage].capabilities
            offer.requirements.platforms |= works[stage].platforms
            if !works[stage].movable { offer.isMovable = false }
        }
        return offer
    }

    /// The longest way down from a ready stage through children whose parents are all on that way.
    private func chain(from head: Int, platforms: UInt32) -> Scheduler.Shard {
        var shard = Scheduler.Shard(Scheduler.StageIndex(Int32(head)))
        var last = head
        while stages[last].leadsChain, shard.count < Scheduler.Shard.stagesMax,
            let next = follower(of: last, in: shard, platforms: platforms)
        {
            shard.append(Scheduler.StageIndex(Int32(next)))
            last = next
        }
        return shard
    }

    // Of several children the most urgent; the others become ready when their parent is done.
    private func follower(of stage: Int, in shard: Scheduler.Shard, platforms: UInt32) -> Int? {
        let head = Int(shard[0].raw)
        var best: Int?
        var edge = stages[stage].firstEdge
        while edge >= 0 {
            let child = Int(edges[Int(edge)].child)
            edge = edges[Int(edge)].next
            let record = stages[child]
            guard record.phase == .waiting, record.pending <= Self.chainedParentsMax, record.slot == stages[head].slot,
                works[child].chainable,
                works[child].capabilities & ~works[head].capabilities == 0, works[child].platforms & ~platforms == 0,
                parentRange(of: child).count == 1 || parents(of: child).allSatisfy(shard.contains),
                record.bound < 0 || record.bound == stages[head].bound || record.followsParent
            else { continue }
            if let known = best, (stages[known].rank, -known) >= (record.rank, -child) { continue }
            best = child
        }
        return best
    }

    mutating func assign(_ shard: Scheduler.Shard, to row: Int32) {
        for position in 0..<shard.count {
            setPhase(Int(shard[position].raw), .assigned)
            setOwner(Int(shard[position].raw), row)
        }
    }
}
