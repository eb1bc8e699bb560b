// Keeps the store of a node or a server between its watermarks.
import Linux
import Synchronization

/// The evictor samples the free disk space and cleans the store when `EvictionSchedule` says so. Steps and transfers
/// that need space can wait for it.
package final class StoreEvictor: Sendable {
    package struct Statistics: Sendable {
        /// Nil before the first run.
        package var storeBytes: Int64?
        /// Runs that freed something.
        package var evictions = 0
        package var evictedBytes: [ItemKind: Int64] = [:]
        package var waitTime = Duration.zero
        /// Samples of the disk that were below the reserve.
        package var shortSamples = 0
    }

    private struct State {
        var schedule: EvictionSchedule
        var statistics = Statistics()
        /// Runs are numbered. These are the last that was started, finished and requested.
        var started = 0
        var finished = 0
        var requested = 0
        var incomingBytes: Int64 = 0
        var wantsEverything = false
        var isStopped = false
        var sampleInterval = EvictionSchedule.shortInterval
    }

    private static let waitInterval = Duration.milliseconds(20)
    /// Covers the time between a blob's arrival and the request that names it.
    private static let recentSeconds: Int64 = 2
    /// Below the reserve, running builds lose what they have not used for so long: a build may be larger than the disk.
    /// Less than `EvictionSchedule.recoveryTimeout`.
    private static let idleResultSeconds: Int64 = 20
    /// Limits sizes from peers and manifests, so that their sums cannot overflow.
    private static let incomingBytesMax: Int64 = 1 << 40
    /// An estimate: the blob, and files of twice its size.
    private static let unpackingFactor: Int64 = 3

    package let reserve: Int64
    private let budget: Int64?
    private let store: Store
    private let clean: @Sendable (CleaningRequest) throws -> CleaningReport?
    private let state: Mutex<State>
    private let wakeups = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    private let start = ContinuousClock.now

    /// Becomes the `evictor` of `store`, for the life of the process.
    ///
    /// - Parameter clean: as `StoreCleaner.clean`; it reports its own errors.
    package init(
        for store: Store, budget: Int64?, reserve: Int64,
        clean: @escaping @Sendable (CleaningRequest) throws -> CleaningReport?
    ) {
        self.store = store
        self.budget = budget.map { min($0, Disk.countMax) }
        self.reserve = min(reserve, Disk.countMax)
        self.clean = clean
        state = Mutex(State(schedule: EvictionSchedule(reserve: self.reserve)))
        store.attach(self)
    }

    private var now: Duration { start.duration(to: .now) }

    package var statistics: Statistics { state.withLock { $0.statistics } }

    /// The last run ended below the reserve, and found nothing to evict.
    package var isStalled: Bool { state.withLock { $0.schedule.isStalled } }

    /// The disk is below its reserve, and eviction cannot help.
    package var isFull: Bool {
        let disk = store.space
        return state.withLock { $0.schedule.isFull(disk, now: now) }
    }

    // MARK: Waiting

    /// Waits until the disk has its reserve, as is done before a step. Returns false if the disk is full or the task is
    /// cancelled.
    package func waitForReserve() async -> Bool {
        while !store.space.has(reserve) {
            let run = requestRun()
            let isOver = await wait { state, disk in
                disk.has(reserve) || state.finished >= run && state.schedule.isFull(disk, now: now)
            }
            if !isOver || isFull { return false }
        }
        return true
    }

    /// Before a write. Returns when `bytes` fit above the reserve or nothing more can be evicted now: the write may then
    /// use the reserve.
    package func makeSpace(for bytes: Int64) async {
        let bytes = min(max(bytes, 0), Self.incomingBytesMax)
        guard !store.space.has(reserve + bytes), !isStalled else { return }
        state.withLock { $0.incomingBytes += bytes }
        defer { state.withLock { $0.incomingBytes -= bytes } }
        let run = requestRun()
        await wait { state, disk in disk.has(reserve + bytes) || state.finished >= run }
    }

    /// Makes space for a blob and for its unpacked files, whose size is estimated.
    package func makeSpace(forUnpacking blobBytes: Int64) async {
        await makeSpace(for: min(max(blobBytes, 0), Self.incomingBytesMax) * Self.unpackingFactor)
    }

    /// Evicts all that can be evicted. It is for the retry of a step that wrote faster than eviction freed space, and
    /// whose size is unknown.
    package func evictEverything() async {
        state.withLock { $0.wantsEverything = true }
        let run = requestRun()
        await wait { state, _ in state.finished >= run }
    }

    /// Waits for a run if a high watermark is exceeded. A server calls it before each build, because builds may follow
    /// each other faster than the disk is sampled.
    package func catchUp() async {
        guard let run = requestRunIfExceeded() else { return }
        await wait { state, _ in state.finished >= run }
    }

    /// Pins have ended, so the backoff after a run that freed nothing no longer applies.
    package func noteRelease() {
        let disk = store.space
        if budget != nil { state.withLock { $0.schedule.noteRelease(disk) } }
        _ = requestRunIfExceeded()
    }

    private func requestRunIfExceeded() -> Int? {
        let disk = store.space
        return state.withLock { $0.schedule.last?.isExceeded(by: disk) == true } ? requestRun() : nil
    }

    /// Requests a run that starts after this call, and returns its number.
    private func requestRun() -> Int {
        state.withLock { state in
            state.requested = state.started + 1
            wakeups.continuation.yield()
            return state.requested
        }
    }

    /// Returns false if the task was cancelled or the evictor has stopped.
    @discardableResult
    private func wait(until isOver: (State, DiskSpace) -> Bool) async -> Bool {
        let begun = now
        defer { state.withLock { $0.statistics.waitTime += now - begun } }
        while (try? await Task.sleep(for: Self.waitInterval)) != nil {
            let current = state.withLock { $0 }
            if isOver(current, store.space) { return true }
            if current.isStopped { break }
        }
        return false
    }

    // MARK: Evicting

    /// Runs until it is cancelled.
    package func run() async {
        defer { state.withLock { $0.isStopped = true } }
        // Eviction has its own thread, because the shared ones may all be busy with the writes that it makes space for.
        let thread = BlockingThreads(count: 1)
        await withDiscardingTaskGroup { group in
            group.addTask { [self] in
                repeat {
                    wakeups.continuation.yield()
                } while (try? await Task.sleep(for: state.withLock { $0.sampleInterval })) != nil
            }
            for await _ in wakeups.stream where !Task.isCancelled {
                // A cleanup in another process goes by the uses in the index.
                await withTaskExecutorPreference(thread) { await flushEvents() }
                guard let eviction = startRun() else { continue }
                await withTaskExecutorPreference(thread) { await evict(eviction) }
                // Requests that come meanwhile share the next run.
                try? await Task.sleep(for: EvictionSchedule.shortInterval)
            }
        }
    }

    @concurrent private func flushEvents() async { try? store.events.flush() }

    /// Nil when none is due.
    private func startRun() -> CleaningRequest.Eviction? {
        let disk = store.space
        return state.withLock { state in
            state.schedule.observe(disk)
            state.sampleInterval = state.schedule.sampleInterval(disk)
            if !disk.has(reserve) { state.statistics.shortSamples += 1 }
            guard state.requested > state.started || state.schedule.isDue(disk, now: now) else { return nil }
            state.started += 1
            state.schedule.start()
            defer { state.wantsEverything = false }
            return state.wantsEverything ? .everything : .watermarks(incoming: state.incomingBytes)
        }
    }

    @concurrent private func evict(_ eviction: CleaningRequest.Eviction) async {
        let startedAt = now
        let wasStalled = isStalled
        var request = CleaningRequest(
            budget: budget, reserve: reserve, recentSeconds: Self.recentSeconds,
            kinds: CleaningTarget.usual.union([.cache]))
        request.eviction = eviction
        var outcome = perform(request)
        if wasStalled, !outcome.hasFreed, !outcome.disk.has(reserve) {
            request.eviction = .runningBuilds
            request.recentSeconds = Self.idleResultSeconds
            outcome = perform(request)
        }
        state.withLock { state in
            state.schedule.finish(outcome, startedAt: startedAt, now: now)
            state.finished = state.started
        }
    }

    private func perform(_ request: CleaningRequest) -> EvictionSchedule.Outcome {
        var report: CleaningReport?
        // A retry depends on this run, so it waits for another process's cleanup. Each call waits a little for the lock.
        let deadline = now + (request.eviction == .everything ? EvictionSchedule.recoveryTimeout : .zero)
        do {
            repeat { report = try clean(request) } while report == nil && now < deadline && !Task.isCancelled
        } catch { return EvictionSchedule.Outcome(disk: store.space) }
        let disk = store.space
        // Another process is cleaning the store.
        guard let report else { return EvictionSchedule.Outcome(disk: disk, freeBytesAtHigh: .max, mayRecover: true) }
        let size = report.storeBytes
        state.withLock { state in
            state.statistics.storeBytes = size
            if !report.freed.isEmpty { state.statistics.evictions += 1 }
            for (kind, sum) in report.freed { state.statistics.evictedBytes[kind, default: 0] += sum.byteCount }
        }
        let marks = Watermarks.bytes(of: disk, cached: max(size - report.kept[.root, default: 0], 0), reserve: reserve)
        let inUse = report.kept[.pinned, default: 0] + report.kept[.recent, default: 0]
        return EvictionSchedule.Outcome(
            disk: disk, hasFreed: !report.freed.isEmpty,
            // Between runs, the store is taken to grow by what the disk loses.
            freeBytesAtHigh: max(marks.freeAtHigh, budget.map { disk.freeBytes - ($0 - size) } ?? 0),
            freeInodesAtHigh: report.freeInodesAtHigh, budgetLeft: budget.map { $0 - size },
            mayRecover: inUse > 0 && disk.freeBytes + inUse >= reserve || store.freeSpace.hasRecentSteps)
    }
}
