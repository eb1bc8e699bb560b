// What it costs to run a stage on a node, in nanoseconds until it could be done.

/// Compared field by field: time first, then load, then whether the node is the stage's home, then the order of nodes.
struct PlacementCost: Comparable, Sendable {
    /// 100 MB a second: what a layer takes over a shared link, verified and written to disk.
    private static let nanosecondsPerByte: Int64 = 10
    /// Free nodes that are compared for one shard, beside its home and those that have some of its bytes. A few random
    /// choices balance nearly as well as all of them (Mitzenmacher, "The Power of Two Choices"), and a big mesh stays
    /// cheap.
    static let candidatesMax = 8

    /// What a stage of unknown duration counts for, in nanoseconds: so little that everything learned outweighs it, and
    /// enough that of stages of which nothing is known the one with the most below it goes first.
    static let unknownStage: Int64 = 1 << 16

    /// Nanoseconds that a stage takes when it must fetch its bytes: how ranks count it.
    static func time(of work: Scheduler.StageWork) -> Int64 {
        let own = work.expected > 0 ? work.expected : work.expectedEmulated > 0 ? work.expectedEmulated : unknownStage
        return work.bytes == 0 ? own : own.clampedSum(time(toFetch: work.bytes))
    }

    static func time(toFetch bytes: Int64) -> Int64 { bytes.clampedProduct(nanosecondsPerByte) }

    let time: Int64
    /// Shards of the class, those of others included, in thousandths of the node's slots.
    let load: Int
    let home: Int
    let node: Int

    static func < (left: PlacementCost, right: PlacementCost) -> Bool {
        if left.time != right.time { return left.time < right.time }
        if left.load != right.load { return left.load < right.load }
        if left.home != right.home { return left.home < right.home }
        return left.node < right.node
    }
}

extension NodeLoad {
    /// - Parameters:
    ///   - fetchTime: nanoseconds until the node has what the stage is built on.
    ///   - node: this node's index, like `home` and `avoided`.
    @inline(__always) func cost(
        of slot: Scheduler.SlotClass, after fetchTime: Int64, as node: Int, home: Int, avoided: Int,
        at now: Scheduler.Moment
    ) -> PlacementCost {
        let others = byOthers(slot)
        let slots = max(slots(slot), 1)
        let used = used(slot) + others
        var time = fetchTime
        if used >= slots, others > 0, holdsSlot(at: now) {
            // Better than another busy node, worse than an idle one: the slot is not held against every build.
            time = time.clampedSum(Scheduler.waitMax / 2)
        } else if used >= slots {
            time = time.clampedSum(backlog / Int64(slots))
            // The durations of other builds' steps are unknown. After this time an idle node would get the shard.
            if others > 0 { time = time.clampedSum(Scheduler.waitMax) }
        }
        if node == avoided { time = .max }
        return PlacementCost(time: time, load: used * 1000 / slots, home: node == home ? 0 : 1, node: node)
    }
}
