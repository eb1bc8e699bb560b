// Carries out a node's writes to its remote cache, in the background.
import BlobStore
package import Digests
import Executor
import Layers
import Linux
package import Stages
import Synchronization
import Tasks

/// These counters are the metrics of a node's remote cache.
package final class RemoteCacheCounts: Sendable {
    package enum Outcome: String, CaseIterable, Sendable { case hit, miss, written, error }

    private let values = Mutex<[Outcome: Int]>([:])

    package init() {}

    package subscript(outcome: Outcome) -> Int { values.withLock { $0[outcome] ?? 0 } }

    package func add(_ outcome: Outcome, _ count: Int = 1) { values.withLock { $0[outcome, default: 0] += count } }
}

/// The writer works off a `WriteQueue`, so no build waits for an upload. It writes only signed records, and each only
/// after its layer.
package final class RemoteCacheWriter: Sendable {
    private static let writesAtOnce = 4
    private static let pollInterval = Duration.milliseconds(200)

    package let counts: RemoteCacheCounts
    private let cache: RemoteCacheEndpoint
    private let steps: StepStore
    private let mounts: MountExport
    private let start = ContinuousClock.now
    private let queue = Mutex(WriteQueue())
    private let wakeups = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    private let uploads = SingleFlight<Bool>(width: writesAtOnce)

    init(_ cache: RemoteCacheEndpoint, steps: StepStore, mounts: HostCacheMounts, counts: RemoteCacheCounts) {
        self.cache = cache
        self.steps = steps
        self.counts = counts
        self.mounts = MountExport(cache: cache, caches: mounts, audience: MountExport.audience(of: [cache]))
    }

    private var host: RemoteCacheHost { cache.host }
    private var now: Duration { start.duration(to: .now) }

    /// The number of writes that are queued or running.
    package var pendingCount: Int { queue.withLock { $0.count } }

    package func add(_ step: StepRecord, as key: StageDigest, by scope: StepScope) {
        add(.step(step), as: .step(key, scope))
    }

    func add(_ use: MountUse) { add(.mount(use), as: .mount(use.slot)) }

    private func add(_ work: WriteQueue.Work, as key: WriteQueue.Key) {
        queue.withLock { $0.add(work, as: key, now: now) }
        wakeups.continuation.yield()
    }

    /// Runs until it is cancelled.
    package func run() async {
        for await _ in wakeups.stream where pendingCount > 0 {
            await withDiscardingTaskGroup { group in
                for _ in 0..<Self.writesAtOnce { group.addTask(executorPreference: host.threads) { await self.work() } }
            }
        }
    }

    /// Writes all pending work now, and returns whether all of it was written before the deadline.
    package func flush(until deadline: ContinuousClock.Instant) async -> Bool {
        queue.withLock { $0.flush() }
        while queue.withLock({ $0.count > 0 && !$0.hasFlushFailed }), .now < deadline,
            await Ticks.next(Self.pollInterval)
        {}
        return queue.withLock { $0.count == 0 && !$0.hasDropped }
    }

    private func work() async {
        while pendingCount > 0, !Task.isCancelled {
            let jobs = queue.withLock { $0.next(now: now) }
            guard let first = jobs.first else {
                _ = await Ticks.next(Self.pollInterval)
                continue
            }
            let outcomes = await host.store.pins.withScope(for: nil) {
                if case .mount(let use) = first.work { [await export(use)] } else { await writeSteps(jobs) }
            }
            queue.withLock { queue in for (job, outcome) in zip(jobs, outcomes) { queue.finish(job, outcome, now: now) }
            }
        }
    }

    private func export(_ use: MountUse) async -> WriteQueue.Outcome {
        do {
            try await mounts.export(use, since: .now)
            return .done
        } catch is CacheMountUnavailable { return .touched } catch { return fail(error) }
    }

    private func fail(_ error: any Error) -> WriteQueue.Outcome {
        if !Task.isCancelled { host.warn("cannot write the cache \(cache.name): \(error)") }
        return .failed
    }

    // MARK: Steps

    private struct Step {
        let job: Int
        let key: StageDigest
        /// Nil if the store does not have the step.
        let entry: RemoteCacheEntry?
    }

    /// A result goes to the partition that it was built for, whichever one used it.
    private func writeSteps(_ jobs: [WriteQueue.Job]) async -> [WriteQueue.Outcome] {
        var byPartition: [String: [Step]] = [:]
        for (number, job) in jobs.enumerated() {
            guard case .step(let key, let scope) = job.key else { continue }
            let record = steps.records([key], by: scope)[key].flatMap { $0.statement == nil ? nil : $0 }
            byPartition[record?.statement?.partition ?? scope.partition, default: []].append(
                Step(job: number, key: key, entry: record.map { RemoteCacheEntry(keys: [key], content: .step($0)) }))
        }
        var outcomes = [WriteQueue.Outcome](repeating: .touched, count: jobs.count)
        let start = ContinuousClock.now
        for (partition, steps) in byPartition {
            var failed: Set<StageDigest>
            do { failed = try await write(steps, of: partition, since: start) } catch {
                _ = fail(error)
                failed = Set(steps.map(\.key))
            }
            for step in steps where step.entry != nil {
                outcomes[step.job] = failed.contains(step.key) ? .failed : .done
            }
        }
        return outcomes
    }

    /// Writes the steps as one segment, and returns the keys whose layers could not be uploaded.
    private func write(_ steps: [Step], of partition: String, since: ContinuousClock.Instant) async throws
        -> Set<StageDigest>
    {
        let known = try await cache.existing(steps.map(\.key), of: partition, since: since)
        let new = steps.compactMap(\.entry).filter { !known.outdates($0) && !known.has($0, isFresh: host.isFresh) }
        let blobs = try await upload(Set(new.compactMap(\.record?.layer)))
        let whole = new.map { known.backdating($0).withBlob { blobs[$0] } }.filter(\.isWhole)
        let isRefresh = whole.contains(where: known.isRefresh)
        try await cache.append(whole, of: partition, isRefresh: isRefresh)
        counts.add(.written, whole.count)
        // Entries without a local step only get a new time of use. That fails if a blob is gone, and no retry would
        // help.
        let used = steps.filter { $0.entry == nil }.compactMap { known.current($0.key) }.filter { !host.isFresh($0) }
        try? await cache.append(used.filter { !$0.blobs.contains(where: host.isDamaged) }, of: partition)
        let count = await cache.segmentCount(of: partition)
        queue.withLock { $0.note(segmentCount: count) }
        return Set(new.flatMap(\.keys)).subtracting(whole.flatMap(\.keys))
    }

    /// Returns the blobs by diff ID, without the layers whose upload failed.
    private func upload(_ layers: Set<LayerID>) async throws -> [BlobDigest: RemoteCacheBlob] {
        let blobs = try await mapBounded(Array(layers), atOnce: Self.writesAtOnce) { [self] layer -> RemoteCacheBlob? in
            do { return try await uploads.run(true) { try await upload(layer) } } catch {
                _ = fail(error)
                return nil
            }
        }
        return Dictionary(blobs.compactMap(\.self).map { ($0.diffID, $0) }) { first, _ in first }
    }

    private func upload(_ layer: LayerID) async throws -> RemoteCacheBlob {
        let store = host.store
        if store.layers.record(of: layer.diffID)?.blobs.isEmpty == true {
            await store.evictor?.makeSpace(for: layer.byteCount)
        }
        let made = try store.layers.compressed(layer.diffID, as: .standard, cores: 1) { try Task.checkCancellation() }
        let blob = RemoteCacheBlob(layer.diffID, digest: made.digest, size: made.byteCount)
        try await cache.transfers.upload(blob)
        host.note(blob, isDamaged: false)
        return blob
    }
}
