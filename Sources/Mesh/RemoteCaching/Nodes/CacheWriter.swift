// Carries out a node's writes to its remote cache, in the background.
import BlobStore
package import Digests
import Executor
import Layers
import Linux
package import Stages
import Synchronization
import Tasks

package final class CacheCounts: Sendable {
    package enum Outcome: String, CaseIterable, Sendable { case hit, miss, written, error }

    private let values = Mutex<[Outcome: Int]>([:])

    package init() {}

    package subscript(outcome: Outcome) -> Int { values.withLock { $0[outcome] ?? 0 } }

    package func add(_ outcome: Outcome) { values.withLock { $0[outcome, default: 0] += 1 } }
}

package final class CacheWriter: Sendable {
    private static let writesAtOnce = 4
    private static let pollInterval = Duration.milliseconds(200)

    package let counts: CacheCounts
    private let cache: CacheEndpoint
    private let steps: StepStore
    private let mounts: MountExport
    private let start = ContinuousClock.now
    private let queue = Mutex(WriteQueue())
    private let wakeups = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    /// By diff ID: the keys of a step share its layer.
    private let uploads = KeyedFlights<BlobDigest>()

    init(_ cache: CacheEndpoint, steps: StepStore, mounts: HostCaches, counts: CacheCounts) {
        self.cache = cache
        self.steps = steps
        self.counts = counts
        self.mounts = MountExport(cache: cache, caches: mounts, audience: MountExport.audience(of: [cache]))
    }

    private var host: CacheHost { cache.host }
    private var now: Duration { start.duration(to: .now) }

    /// Writes that wait or run.
    package var pendingCount: Int { queue.withLock { $0.count } }

    package func add(_ step: StepRecord, as key: StageDigest, by scope: StepScope) {
        add(.step(step), as: .step(key, scope))
    }

    func add(_ use: MountUse) { add(.mount(use), as: .mount(use.copy)) }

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

    /// Whether all was written in time.
    package func flush(until deadline: ContinuousClock.Instant) async -> Bool {
        queue.withLock { $0.flush() }
        while queue.withLock({ $0.count > 0 && !$0.hasFlushFailed }), .now < deadline,
            await Ticks.next(Self.pollInterval)
        {}
        return queue.withLock { $0.count == 0 && !$0.hasDropped }
    }

    private func work() async {
        while pendingCount > 0, !Task.isCancelled {
            guard let job = queue.withLock({ $0.next(now: now) }) else {
                _ = await Ticks.next(Self.pollInterval)
                continue
            }
            let outcome = await host.store.pins.withScope(for: nil) { await perform(job) }
            queue.withLock { $0.finish(job, outcome, now: now) }
        }
    }

    private func perform(_ job: WriteQueue.Job) async -> WriteQueue.Outcome {
        do {
            if case .step(let key, let scope) = job.key { return try await write(key, scope) }
            if case .mount(let use) = job.work { try await mounts.export(use, patience: 0) }
            return .done
        } catch is CacheUnavailable {
            return .busy
        } catch {
            if !Task.isCancelled { host.warn("cannot write the cache \(cache.name): \(error)") }
            return .failed
        }
    }

    /// A result goes to the class that it was built for, whichever class used it.
    private func write(_ key: StageDigest, _ scope: StepScope) async throws -> WriteQueue.Outcome {
        guard let record = steps.records([key], by: scope)[key], let buildClass = record.statement?.buildClass else {
            // This fails if the entry's blob is gone, and no retry would help.
            if let entry = await cache.lookUp(key, of: scope.buildClass), !host.isCurrent(entry) {
                _ = try? await cache.put(entry)
            }
            return .touched
        }
        let draft = CacheEntry(buildClass: buildClass, results: [CachedResult(keys: [key], record: record)])
        let isWritten = try await cache.write(draft) { layer in
            try await uploads.share(layer.diffID) { try await upload(layer) }
        }
        if isWritten { counts.add(.written) }
        return .done
    }

    private func upload(_ layer: LayerName) async throws -> CacheBlob {
        let store = host.store
        if store.layers.record(of: layer.diffID)?.blobs.isEmpty == true {
            await store.evictor?.makeSpace(for: layer.byteCount)
        }
        let made = try store.layers.compressed(layer.diffID, as: .standard, cores: 1) { try Task.checkCancellation() }
        let blob = CacheBlob(layer.diffID, digest: made.digest, size: made.byteCount)
        try await cache.upload(blob)
        host.note(blob, isDamaged: false)
        return blob
    }
}
