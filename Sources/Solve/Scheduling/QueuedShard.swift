// A shard in a node's queue, and the rules for the idle nodes that may take it over.

struct QueuedShard {
    /// Nanoseconds that a stage stays in a queue at least: the steps ahead of it may be short, and a move costs a fetch.
    private static let waitMin: Int64 = 100_000_000
    /// After so many moves each doubles that time. A step that needs more memory than it says would never stop moving.
    private static let promptMoves = 3

    let row: Int
    let id: Scheduler.BuildID
    let build: Int
    let stage: Int
    private let node: Scheduler.NodeID
    private let work: Scheduler.StageWork
    private let memory: Int64
    private let fitsItsNode: Bool
    private let waited: Int64
    private let savings: [Scheduler.NodeID: Int64]
    private let allowed: Set<Scheduler.NodeID>?
    private let closed: NodeBits

    /// Nil for a shard that stays where it is, at least for now.
    init?(_ assignment: Assignment, row: Int, of state: BuildState, on load: NodeLoad, at now: Scheduler.Moment) {
        guard !assignment.recalled, !assignment.stopping, assignment.twin < 0 else { return nil }
        let head = assignment.shard[assignment.firstUnreported].raw
        let setback = state.setbacks[head]
        let doublings = min(max((setback?.recalls ?? 0) - Self.promptMoves, 0), Scheduler.waitDoublingsMax)
        self.row = row
        id = assignment.build
        build = assignment.buildSlot
        stage = Int(head)
        work = state.graph.works[stage]
        waited = now.nanoseconds(since: assignment.since)
        guard work.place == .anywhere, waited >= Self.waitMin << doublings else { return nil }
        node = load.id
        memory = assignment.memory
        fitsItsNode = !load.isTooSmall(for: memory)
        savings = state.graph.savings(of: assignment.shard.dropFirst(assignment.firstUnreported))
        allowed = state.graph.benefits[head]?.allowed
        closed = state.fullNodes.union(setback?.failedNodes ?? NodeBits())
    }

    /// A stage waits for warm caches or a native processor as long as they would save.
    ///
    /// - Parameter mayRun: the node would get the stage in an ordinary dispatch.
    func mayMove(to load: NodeLoad, at index: Int, mayRun: Bool) -> Bool {
        guard load.id != node, load.reserved == nil, load.hasRoom(.run), !closed.contains(index),
            allowed?.contains(load.id) != false, load.fits(memory), !(fitsItsNode && load.isTooSmall(for: memory)),
            waited >= savings[node, default: 0] - savings[load.id, default: 0]
        else { return false }
        return mayRun || load.capacity.meets(work.requirements) && waited > work.emulationCost ?? .max
    }
}
