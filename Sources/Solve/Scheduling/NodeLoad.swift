// A node as the scheduler sees it: what it can hold and what it holds.

/// A method that is not inlined gets a copy of the whole value, so those of every dispatch are.
struct NodeLoad: Sendable {
    enum Presence: Sendable { case absent, present, draining }

    let id: Scheduler.NodeID
    var presence = Presence.absent
    var capacity = Scheduler.NodeCapacity(run: 0, transfer: 0)
    var runUsed = 0
    var transferUsed = 0
    /// Shards that wait there for another build's result. They count in no other field.
    private var followers = 0
    /// Shards of class `run` that it has from others, as far as was heard. It takes more all the same, being fair to all,
    /// but another node may begin sooner.
    var runByOthers = 0
    /// Bytes of memory that its shards are expected to need.
    var memoryUsed: Int64 = 0
    /// Nanoseconds that its shards are expected to take.
    var backlog: Int64 = 0
    /// A stage that needs more memory than any node has free now. The node takes no other `run` shard until it fits,
    /// so that a stream of small stages can't starve it.
    var reserved: Reservation?

    /// When a stage last ended there, and `runUsed` after it.
    var freed: (at: Scheduler.Moment, runUsed: Int)?

    struct Reservation: Sendable {
        let build: Int
        let stage: Int
    }

    init(id: Scheduler.NodeID) { self.id = id }

    var isIdle: Bool { runUsed == 0 && transferUsed == 0 && followers == 0 }

    func used(_ slot: Scheduler.SlotClass) -> Int { slot == .run ? runUsed : transferUsed }

    func byOthers(_ slot: Scheduler.SlotClass) -> Int { slot == .run ? runByOthers : 0 }

    /// Shards that may be assigned to it at once.
    @inline(__always) func limit(_ slot: Scheduler.SlotClass) -> Int {
        slot == .run && capacity.run > 0 ? capacity.run + max(capacity.queued, 0) : slots(slot)
    }

    func slots(_ slot: Scheduler.SlotClass) -> Int { max(slot == .run ? capacity.run : capacity.transfer, 0) }

    @inline(__always) func hasRoom(_ slot: Scheduler.SlotClass) -> Bool {
        presence == .present && used(slot) < limit(slot)
    }

    mutating func noteFreedSlot(at now: Scheduler.Moment) { freed = (now, runUsed) }

    /// Whether it may still hold the slot of a stage that just ended.
    func holdsSlot(at now: Scheduler.Moment) -> Bool {
        freed.map { runUsed <= $0.runUsed && now.nanoseconds(since: $0.at) < Scheduler.slotHold } ?? false
    }

    func isTooSmall(for memory: Int64) -> Bool { memory > capacity.memory ?? .max }

    /// An empty node takes a stage of any size: refusing it would make it wait for ever.
    @inline(__always) func fits(_ memory: Int64) -> Bool {
        guard memory > 0, let total = capacity.memory, runUsed > 0 else { return true }
        return memory <= total - memoryUsed
    }

    /// Called before the assignment changes.
    mutating func setWait(_ wait: Scheduler.Wait, of assignment: Assignment) {
        if assignment.wait == .otherBuild {
            followers -= 1
            take(assignment.slot, memory: assignment.memory, cost: assignment.cost)
        }
        if wait == .otherBuild {
            followers += 1
            release(assignment.slot, memory: assignment.memory, cost: assignment.cost)
        }
    }

    mutating func take(_ slot: Scheduler.SlotClass, memory: Int64, cost: Int64) {
        if slot == .run { runUsed += 1 } else { transferUsed += 1 }
        memoryUsed = memoryUsed.clampedSum(memory)
        backlog = backlog.clampedSum(cost)
    }

    mutating func release(_ slot: Scheduler.SlotClass, memory: Int64, cost: Int64) {
        if slot == .run { runUsed -= 1 } else { transferUsed -= 1 }
        memoryUsed = max(memoryUsed - memory, 0)
        backlog = max(backlog - cost, 0)
    }
}
