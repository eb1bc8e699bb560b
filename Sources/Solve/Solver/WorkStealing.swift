// Work stealing between the coordinators of one process.
import Scheduling
import Synchronization

package final class WorkStealing: Sendable {
    typealias Table = StealTable<ObjectIdentifier, BuildMachine.Job>
    typealias Inbox = @Sendable (BuildMachine.Job, _ node: String) -> Void

    private let state = Mutex<(table: Table, inboxes: [ObjectIdentifier: Inbox])>((Table(), [:]))

    package init() {}

    package var buildCount: Int { state.withLock { $0.inboxes.count } }

    /// - Parameter inbox: gets the offers for this build; nil when it has ended.
    fileprivate func update(_ build: ObjectIdentifier, slots: [String: Int], held: [Table.Held], inbox: Inbox?) {
        state.withLock { state in
            state.inboxes[build] = inbox
            for offer in state.table.step(build, slots: slots, held: held) {
                state.inboxes[offer.build]?(offer.shard, offer.node)
            }
        }
    }
}

/// One coordinator's shards, as `WorkStealing` is told of them. A shard goes by its first job.
struct StealableShards {
    private struct Shard {
        let jobs: [BuildMachine.Job]
        var node: String
        var answered: Set<String> = []
        /// To move it now would cut off the transfer of its inputs.
        var awaitsSupply = false
    }

    private let shared: WorkStealing
    private let build: ObjectIdentifier
    private let inbox: WorkStealing.Inbox
    private var shards: [Shard] = []
    private var told: (slots: [String: Int], held: [WorkStealing.Table.Held]) = ([:], [])

    init(_ shared: WorkStealing, build: ObjectIdentifier, inbox: @escaping WorkStealing.Inbox) {
        (self.shared, self.build, self.inbox) = (shared, build, inbox)
    }

    mutating func add(_ jobs: [BuildMachine.Job], at node: String) { shards.append(Shard(jobs: jobs, node: node)) }

    /// After the event's effects.
    mutating func note(_ event: BuildMachine.Event, isRecalled: (BuildMachine.Job) -> Bool) {
        func index(of job: BuildMachine.Job) -> Int? { shards.firstIndex { $0.jobs[0] == job } }
        if case .offered(let job, let node) = event, let index = index(of: job) {
            shards[index].answered.insert(node)
            if isRecalled(job) { shards[index].node = node }
        } else if case .supply(let job, let isUnderWay) = event, let index = index(of: job) {
            shards[index].awaitsSupply = isUnderWay
        }
    }

    /// Called after all effects of an event, so that a slot which passes to the build's next shard is never seen idle.
    mutating func tell(
        slots: [String: Int], isRunning: (BuildMachine.Job) -> Bool, isWaiting: (BuildMachine.Job) -> Bool
    ) {
        shards.removeAll { !$0.jobs.contains(where: isRunning) }
        let held = shards.map {
            WorkStealing.Table.Held(
                $0.jobs[0], at: $0.node, isWaiting: !$0.awaitsSupply && isWaiting($0.jobs[0]), answered: $0.answered)
        }
        guard told != (slots, held) else { return }
        told = (slots, held)
        shared.update(build, slots: slots, held: held, inbox: inbox)
    }

    func end() { shared.update(build, slots: [:], held: [], inbox: nil) }
}
