// When a node writes steps and mounts to its remote cache, and when it tries again.
import Digests
import Stages
import Testing

@testable import Executor
@testable import RemoteCaching

@Suite final class `A node's queue of writes` {
    private var queue = WriteQueue()
    private var now = Duration.zero

    private func add(_ name: String, result: String = "result", waits: Bool = true) {
        queue.add(.step(Sample.step(result)), as: .step(Sample.key(name), .owner), now: now)
        if waits { now += WriteQueue.stepDelays.lowerBound }
    }

    private func addMount(step: String, wasEmptied: Bool = false) {
        let directory = Sample.digest("directory")
        let request = CacheMountRequest(partition: "", directory: directory, need: CacheMountNeed(cache: directory))
        var use = MountUse(request, step: Sample.digest(step))
        use.wasEmptied = wasEmptied
        queue.add(.mount(use), as: .mount(use.slot), now: now)
    }

    private var isIdle: Bool {
        var copy = queue
        return copy.next(now: now).isEmpty
    }

    private func take() throws -> WriteQueue.Job {
        let jobs = queue.next(now: now)
        try #require(jobs.count == 1)
        return jobs[0]
    }

    private func run(_ outcome: WriteQueue.Outcome, taking time: Duration = .zero) throws {
        let job = try take()
        now += time
        queue.finish(job, outcome, now: now)
    }

    @Test func `writes a step again only after a while, or with another result`() throws {
        add("a")
        add("a")
        try run(.done)
        add("a")
        #expect(queue.count == 0)
        now += WriteQueue.checkInterval
        add("a")
        try run(.done)
        add("a", result: "other")
        #expect(queue.count == 1)
    }

    @Test func `writes the steps that wait together with the first that is due`() {
        addMount(step: "a")
        for number in 0...RemoteCacheSegment.stepsMax { add("\(number)", waits: false) }
        #expect(isIdle)
        now += WriteQueue.stepDelays.lowerBound
        add("late", waits: false)
        let counts = (0..<4).map { _ in queue.next(now: now).count }.sorted()
        #expect(counts == [0, 1, 2, RemoteCacheSegment.stepsMax])
    }

    @Test func `waits longer for more steps in a large cache`() {
        queue.note(segmentCount: 1_000_000)
        add("a")
        #expect(isIdle)
        now += WriteQueue.stepDelays.upperBound
        #expect(!isIdle)
    }

    @Test func `does not take a touched step for a written one`() throws {
        add("a")
        try run(.touched)
        #expect(queue.count == 0)
        add("a")
        #expect(!isIdle)
    }

    @Test func `keeps a result that comes during the write of its key`() throws {
        add("a")
        let job = try take()
        add("a", result: "other")
        #expect(queue.count == 2)
        #expect(isIdle)
        queue.finish(job, .done, now: now)
        #expect(!isIdle)
    }

    @Test func `rests after a failure`() throws {
        add("a")
        try run(.failed)
        add("b")
        #expect(isIdle)
        now += WriteQueue.retryTime
        let jobs = queue.next(now: now)
        #expect(jobs.count == 2)
    }

    @Test func `gives up a write that always fails`() throws {
        add("a")
        for attempt in 1...WriteQueue.attemptsMax {
            try run(.failed)
            now += WriteQueue.retryTime * attempt
        }
        #expect(queue.count == 0)
    }

    @Test func `merges the uses of one step, and exports those of a mount in order and one at a time`() throws {
        addMount(step: "a", wasEmptied: true)
        for step in ["b", "c", "a"] { addMount(step: step) }
        #expect(isIdle && queue.count == 3)
        now += WriteQueue.mountDelay
        for step in ["a", "b", "c"] {
            let job = try take()
            guard case .mount(let use) = job.work else { throw RemoteCacheError("it is no mount") }
            #expect(use.step == Sample.digest(step) && use.wasEmptied == (step == "a") && isIdle)
            queue.finish(job, .done, now: now)
        }
    }

    @Test func `pauses a mount by the time that its export took`() throws {
        addMount(step: "a")
        now += WriteQueue.mountDelay
        try run(.done, taking: .seconds(3))
        addMount(step: "a")
        now += .seconds(3 * WriteQueue.mountPauses - 1)
        #expect(isIdle)
        now += .seconds(1)
        #expect(!isIdle)
    }

    @Test func `makes all due at a flush, and tells of a failure since`() throws {
        add("a")
        try run(.failed)
        addMount(step: "a")
        queue.flush()
        try run(.done)
        #expect(!queue.hasFlushFailed)
        try run(.failed)
        #expect(queue.hasFlushFailed)
    }

    @Test func `is bounded`() {
        for number in 0...WriteQueue.jobsMax { add("\(number)") }
        #expect(queue.count == WriteQueue.jobsMax)
    }
}
