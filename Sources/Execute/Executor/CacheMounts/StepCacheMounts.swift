// Handles the cache mounts of one step, from fetching them to recording its run.
import Digests
import InputTimes
import Reports
import Sandbox
import Stages

/// `StepCacheMounts` holds the copies that one step mounts. It fetches all before it locks any, and locks them in a
/// fixed order, so steps do not deadlock.
struct StepCacheMounts {
    /// `Cache` is one cache of the step, however many mounts name it.
    private struct Cache {
        let mounted: MountedCache
        let target: String
        /// The mount, with the ID that all partitions share.
        let mount: CacheMounts.Request
        let request: CacheMountRequest
        var isWritable: Bool
        var copy: MountedCopy?
        var inputs: CopyInputs?
        /// From where the copy came for this step, in words.
        var arrival: String?
        var isRestored = false
    }

    private let host: HostCacheMounts
    private let order: ExecRequest
    private let scope: StepScope
    private let remote: (any RemoteCacheMounts)?
    /// By `CacheMounts.Request.id`.
    private var caches: [String: Cache] = [:]

    init(_ host: HostCacheMounts, for order: ExecRequest, scope: StepScope, remote: (any RemoteCacheMounts)? = nil) {
        self.remote = remote
        self.host = host
        self.order = order
        self.scope = scope
    }

    private var partition: String { scope.mountPartition }

    mutating func add(_ mount: RunMount, as request: CacheMounts.Request) {
        guard case .cache(_, _, _, let target, _, _, _, _, _) = mount, let cache = MountedCache(mount, of: order.title)
        else { return }
        let need = order.cacheNeeds.first { $0.cache == cache.id } ?? CacheMountNeed(cache: cache.id)
        let new = Cache(
            mounted: cache, target: target, mount: request,
            request: CacheMountRequest(
                partition: partition, directory: request.named(in: partition).directory, need: need),
            isWritable: false)
        if caches[request.id] == nil { caches[request.id] = new }
        if cache.isWritable { caches[request.id]?.isWritable = true }
    }

    /// Fetches all, then locks them in the order of their ids: two steps that lock the same ones never wait for each other.
    mutating func take(for work: CopyUser.Work, report: (BuildEvent) -> Void) async throws {
        let sorted = caches.sorted { $0.key < $1.key }
        for (id, cache) in sorted { caches[id] = try await fetched(cache) }
        // The step may copy from one of its mounts to another.
        let hasSecrets =
            CachePartition(name: partition).isProtected && order.taint.audience == .scope
            || host.hasSecrets(for: order, in: scope)
        for (id, cache) in sorted {
            var wish = CopyChooser.Wish(
                mount: cache.mount.named(in: partition), write: cache.isWritable ? order.cacheWrite ?? .random() : nil,
                step: order.cacheNeeds.isEmpty ? nil : cache.mounted.use.step)
            wish.audience = order.work.hasSecrets || !order.work.sshAgents.isEmpty ? nil : remote?.mountAudience
            wish.hasSecrets = hasSecrets
            wish.work = work
            wish.runsAlone = order.runsAlone
            wish.startsEmpty = order.startsEmpty && isRepeated(cache)
            let copy = try await host.mount(cache.request, wish)
            caches[id]?.copy = copy
            let state = copy.isNew ? "empty" : caches[id]?.arrival ?? "warm"
            let loss = copy.isComplete ? "" : ", without the lost files of earlier steps"
            report(
                .stageOutput(order.title, line: "weft: cache mount \(cache.target): \(state)\(loss)", isError: false))
        }
    }

    private func fetched(_ cache: Cache) async throws -> Cache {
        var cache = cache
        let remote = order.ignoresCache || order.skipsRemoteCache ? nil : remote
        var failure: CacheMountUnavailable?
        do {
            if let (node, bytes) = try await host.obtain(cache.request) {
                cache.arrival = "moved from \(node) (\(ReadableNumber.bytes(bytes)) sent)"
            } else if let remote,
                let (name, bytes) = try await host.restore(cache.request, for: cache.mounted.use.step, from: remote)
            {
                cache.arrival = "restored from \(name) (\(ReadableNumber.bytes(bytes)))"
                cache.isRestored = true
            }
        } catch let error as CacheMountUnavailable { failure = error }
        // The request's holders may have only a protected copy.
        if try await MountSeeds(for: scope, on: host).seed(
            cache.request, of: cache.mount, for: cache.mounted.use.step, remote: remote)
        {
            cache.arrival = "copied from the protected refs"
        } else if let failure {
            throw failure
        }
        return cache
    }

    func lease(of request: CacheMounts.Request) -> CacheMounts.Lease? { caches[request.id]?.copy?.lease }

    /// Decides the times that the step sees, and records them in the copies that it may write to.
    mutating func times(of tree: InputTree, for step: InputStep) throws -> ShownTimes {
        for (id, cache) in caches {
            let inputs = cache.copy.map {
                CopyInputs(of: $0, cache.request, for: step, isWritable: cache.isWritable, in: host.copies)
            }
            caches[id]?.inputs = inputs
        }
        let mounts = caches.sorted { $0.key < $1.key }.compactMap(\.value.inputs)
        return try CopyInputs.times(of: tree, for: step, in: mounts[...])
    }

    /// Throws a `MountRetry` when the step must run again.
    ///
    /// - Parameter duration: nil for a command that failed.
    func finish(duration: Duration?) throws {
        let valid = try caches.values.map { cache -> Bool in
            guard let copy = cache.copy else { return true }
            let isValid = try CopyCheckpoints(host.copies, cache.request.key).end(
                copy.user, on: copy.place, hasSucceeded: duration != nil)
            try cache.inputs?.end(hasSucceeded: duration != nil, isValid: isValid)
            return isValid
        }
        guard !valid.contains(false) else { throw MountRetry.alone }
        if duration == nil, order.ignoresCache,
            caches.values.contains(where: { isRepeated($0) && $0.copy?.isNew == false })
        {
            throw MountRetry.empty
        }
        for cache in caches.values {
            guard let copy = cache.copy else { continue }
            if cache.isWritable { host.noteRun(of: cache.mounted.use, cache.request, on: copy, duration: duration) }
            if duration != nil, copy.isComplete { remote?.note(use(of: cache, copy)) }
        }
    }

    /// The step is the first writer of the cache, in a build that has found its files overwritten.
    private func isRepeated(_ cache: Cache) -> Bool {
        cache.isWritable && cache.request.need.writes.isEmpty && cache.request.need.job.protection != .none
    }

    private func use(of cache: Cache, _ copy: MountedCopy) -> MountUse {
        let need = cache.request.need
        let write = cache.isWritable ? order.cacheWrite : nil
        var left = CacheMountNeed(cache: need.cache, writes: write.map { [CacheMountWrite(id: $0)] } ?? need.writes)
        left.onOverwrite = .ignore
        return MountUse(
            copy: copy.place,
            request: CacheMountRequest(partition: partition, directory: cache.request.directory, need: left),
            steps: [cache.mounted.use.step],
            wasEmptied: copy.isNew && order.ignoresCache && need.generation > 0 && !isRepeated(cache),
            wasRestored: cache.isRestored, hasDependents: !need.writes.isEmpty)
    }
}

extension ExecRequest {
    /// The request with a new ID for this run's writes, if it has a writable cache mount and its client tracks writes.
    var withCacheWrite: ExecRequest {
        guard !cacheNeeds.isEmpty, MountedCache.all(in: work.mounts, of: title).contains(where: \.isWritable) else {
            return self
        }
        var order = self
        order.cacheWrite = .random()
        return order
    }
}
