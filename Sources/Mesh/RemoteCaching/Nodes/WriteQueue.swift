// Decides when a node writes each step and cache mount to its remote cache, and when it retries.
import BlobStore
import Digests
import Executor
import Stages

/// This pure state machine never runs two writes of one key at once. It bounds both its length and the attempts of a
/// job, and drops the rest. Times are measured from any fixed origin.
struct WriteQueue: Sendable {
    enum Key: Hashable, Sendable {
        case step(StageDigest, StepScope)
        case mount(MountUse.Slot)

        fileprivate var directory: BlobDigest? { if case .mount(let slot) = self { slot.directory } else { nil } }
    }

    enum Work: Sendable {
        case step(StepRecord)
        case mount(MountUse)
    }

    struct Job: Sendable {
        let key: Key
        var work: Work
        fileprivate var dueAt: Duration
        /// Counts the jobs in the order of their first addition.
        fileprivate let number: Int
        fileprivate var failures = 0

        fileprivate var isStep: Bool { if case .step = work { true } else { false } }
    }

    enum Outcome: Sendable {
        case done
        /// The store did not have the step or the snapshot. At most its entry's time of use was updated.
        case touched
        case failed
    }

    /// Further work is dropped, and queued again at its next use.
    static let jobsMax = 65_536
    static let attemptsMax = 20
    /// After a failure nothing is written for so long.
    static let retryTime = Duration.seconds(10)
    /// A step that is used again within this time is assumed to be still in the cache.
    static let checkInterval = Duration.seconds(600)
    /// A step waits for others that can share its manifest. The wait grows with the cache, because each manifest makes the
    /// listing of its tags longer.
    static let stepDelays = Duration.seconds(2)...Duration.seconds(30)
    private static let delayPerSegment = Duration.milliseconds(10)
    /// The next step of the build often uses the mount, too.
    static let mountDelay = Duration.seconds(2)
    /// The pause after a mount's export is this many times its duration, because each export lists all its files.
    static let mountPauses = 10

    private var waiting: [Key: Job] = [:]
    private var running: [Key: Duration] = [:]
    /// For each written key, the time until which it is not written again, and the result that was written.
    private var written = BoundedCache<Key, (until: Duration, step: StepRecord?)>(capacity: jobsMax / 4)
    private var stepDelay = stepDelays.lowerBound
    private var restsUntil = Duration.zero
    private var isFlushing = false
    private var addedCount = 0
    /// Whether a write has failed since `flush`.
    private(set) var hasFlushFailed = false
    private(set) var hasDropped = false

    var count: Int { waiting.count + running.count }

    mutating func add(_ work: Work, as key: Key, now: Duration) {
        guard waiting.count < Self.jobsMax else { return hasDropped = true }
        addedCount += 1
        var job = waiting[key] ?? Job(key: key, work: work, dueAt: now, number: addedCount)
        switch (job.work, work) {
        case (.mount(var use), .mount(let later)):
            use.add(later)
            job.work = .mount(use)
            if waiting[key] == nil, !isFlushing { job.dueAt = max(now + Self.mountDelay, written[key]?.until ?? now) }
        case (_, .step(let step)) where written[key].map { $0.step == step && now < $0.until } == true: return
        default:
            job.work = work
            if case .step = work, waiting[key] == nil, !isFlushing { job.dueAt = now + stepDelay }
        }
        waiting[key] = job
    }

    mutating func note(segmentCount: Int) {
        stepDelay = min(
            max(Self.delayPerSegment * segmentCount, Self.stepDelays.lowerBound), Self.stepDelays.upperBound)
    }

    /// One mount, or the steps of one segment; none if nothing is due. A step that is due takes along those that still wait.
    mutating func next(now: Duration) -> [Job] {
        // The snapshots of one mount go in order and one at a time, so that each reuses the packs of the one before.
        let busy = Set(running.keys.compactMap(\.directory))
        let ready = waiting.values.filter { job in
            job.dueAt <= now && running[job.key] == nil && job.key.directory.map(busy.contains) != true
        }
        guard now >= restsUntil, let due = ready.min(by: { $0.number < $1.number }) else { return [] }
        var jobs = [due]
        for job in waiting.values where job.isStep && job.key != due.key && running[job.key] == nil {
            guard due.isStep, jobs.count < RemoteCacheSegment.stepsMax else { break }
            if job.failures == 0 || job.dueAt <= now { jobs.append(job) }
        }
        for job in jobs {
            waiting[job.key] = nil
            running[job.key] = now
        }
        return jobs
    }

    mutating func finish(_ job: Job, _ outcome: Outcome, now: Duration) {
        let time = now - (running.removeValue(forKey: job.key) ?? now)
        var job = job
        switch (outcome, job.work) {
        case (.done, .step(let step)): return written[job.key] = (now + Self.checkInterval, step)
        case (.done, .mount): return written[job.key] = (now + time * Self.mountPauses, nil)
        case (.touched, _): return
        case (.failed, _):
            restsUntil = now + Self.retryTime
            hasFlushFailed = isFlushing
            job.failures += 1
            // A job that always fails leaves more and more time to the others.
            job.dueAt = now + Self.retryTime * job.failures
            guard job.failures < Self.attemptsMax else { return hasDropped = true }
        }
        if let later = waiting.updateValue(job, forKey: job.key) { add(later.work, as: job.key, now: now) }
    }

    /// Makes everything due.
    mutating func flush() {
        isFlushing = true
        restsUntil = .zero
        for key in waiting.keys { waiting[key]?.dueAt = .zero }
    }
}
