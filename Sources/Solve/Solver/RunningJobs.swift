// Tracks the jobs that a coordinator has started, so that it can stop or recall them.
import Scheduling
import Stages
import Tasks

/// The table holds each job from its start until the event that ends it. It starts no task except the one of a recall.
struct RunningJobs {
    /// The jobs of one shard share a stopper.
    private var stoppers: [BuildMachine.Job: JobStopper] = [:]
    /// The jobs that their workers have begun.
    private var begun: Set<BuildMachine.Job> = []
    /// The jobs that were stopped in order to give them to another node.
    private var recalled: Set<BuildMachine.Job> = []
    /// The jobs that wait for a slot on their nodes, each with the call that takes it out of that queue.
    private var queued: [BuildMachine.Job: StageRecall] = [:]
    private var orders: [BuildMachine.Job: ExecRequest] = [:]

    /// Returns the stopper under which the jobs must run.
    mutating func add(_ jobs: [BuildMachine.Job]) -> JobStopper {
        let stopper = JobStopper()
        for job in jobs { stoppers[job] = stopper }
        return stopper
    }

    /// Keeps each job's request for `order(of:)` until the job ends.
    mutating func keep(_ orders: [ExecRequest], of jobs: [BuildMachine.Job]) {
        for (job, order) in zip(jobs, orders) { self.orders[job] = order }
    }

    func order(of job: BuildMachine.Job) -> ExecRequest? { orders[job] }

    func stop(_ job: BuildMachine.Job) { stoppers[job]?.stop() }

    mutating func note(_ event: BuildMachine.Event) {
        switch event {
        case .ran(let job, _), .published(let job, _), .assembled(let job, _): forget(job)
        // A failure ends the rest of the shard, too.
        case .jobFailed(let job, _, _):
            for ended in stoppers.keys.filter({ $0.attempt == job.attempt && $0.round == job.round }) { forget(ended) }
        case .waiting(let job, let wait, let recall) where stoppers[job] != nil:
            queued[job] = wait == .slot ? recall : nil
            // The scheduler forgets an earlier recall, and would ignore `returned`.
            recalled.remove(job)
        case .began(let job): begun.insert(job)
        default: break
        }
    }

    /// Takes back a job that is queued or has not begun. A job that has begun runs on.
    mutating func recall(_ job: BuildMachine.Job, in group: inout DiscardingTaskGroup) {
        if let recall = queued[job] { return group.addTask { await recall() } }
        guard !begun.contains(job), let stopper = stoppers[job] else { return }
        recalled.insert(job)
        stopper.stop()
    }

    /// Turns the stop of a recalled job into `returned`: the job did not fail, and is to run elsewhere.
    func corrected(_ event: BuildMachine.Event) -> BuildMachine.Event {
        // A recalled job that began all the same counts as stopped, and is scheduled again like any other.
        guard case .jobFailed(let job, let message, .stopped) = event, recalled.contains(job), !begun.contains(job)
        else { return event }
        return .jobFailed(job, message: message, .returned)
    }

    private mutating func forget(_ job: BuildMachine.Job) {
        stoppers[job] = nil
        orders[job] = nil
        queued[job] = nil
        begun.remove(job)
        recalled.remove(job)
    }
}
