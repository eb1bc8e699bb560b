// The cache mounts of one step, from fetching them to the record of its run.
import Digests
import Reports
import Sandbox
import Stages

struct StepCacheMounts {
    private struct Cache {
        let mounted: MountedCache
        let target: String
        let mount: CacheMounts.Request
        let request: CacheRequest
        var isWritable: Bool
        var copy: HostCaches.Mounted?
        /// From where the copy came for this step, in words.
        var arrival: String?
        var isRestored = false
    }

    private let host: HostCaches
    private let order: StageOrder
    private let buildClass: String
    private let remote: (any RemoteCacheMounts)?
    /// By `CacheMounts.Request.id`.
    private var caches: [String: Cache] = [:]

    init(_ host: HostCaches, for order: StageOrder, buildClass: String, remote: (any RemoteCacheMounts)? = nil) {
        self.remote = remote
        (self.host, self.order, self.buildClass) = (host, order, buildClass)
    }

    mutating func add(_ mount: RunMount, as request: CacheMounts.Request) {
        guard case .cache(_, _, _, let target, _, _, _, _, _) = mount, let cache = MountedCache(mount, of: order.title)
        else { return }
        let need = order.cacheNeeds.first { $0.cache == cache.id } ?? CacheNeed(cache: cache.id)
        let new = Cache(
            mounted: cache, target: target, mount: request,
            request: CacheRequest(buildClass: buildClass, directory: request.directory, need: need), isWritable: false)
        if caches[request.id] == nil { caches[request.id] = new }
        if cache.isWritable { caches[request.id]?.isWritable = true }
    }

    /// Fetches all, then locks them in the order of their ids: two steps that lock the same ones never wait for each other.
    mutating func take(report: (BuildEvent) -> Void) async throws {
        let sorted = caches.sorted { $0.key < $1.key }
        for (id, cache) in sorted { caches[id] = try await fetched(cache) }
        for (id, cache) in sorted {
            let copy = try await host.mount(
                cache.request, as: cache.mount,
                write: cache.isWritable ? order.cacheWrite ?? CopyStore.randomID() : nil,
                step: order.cacheNeeds.isEmpty ? nil : cache.mounted.use.step,
                audience: order.work.hasSecrets || !order.work.sshAgents.isEmpty ? nil : remote?.mountAudience)
            caches[id]?.copy = copy
            let state = copy.isNew ? "empty" : caches[id]?.arrival ?? "warm"
            let loss = copy.isComplete ? "" : ", without the lost files of earlier steps"
            report(
                .stageOutput(order.title, line: "weft: cache mount \(cache.target): \(state)\(loss)", isError: false))
        }
    }

    private func fetched(_ cache: Cache) async throws -> Cache {
        var cache = cache
        if let (node, bytes) = try await host.obtain(cache.request) {
            cache.arrival = "moved from \(node) (\(ReadableNumber.bytes(bytes)) sent)"
        } else if let remote, !order.ignoresCache, !order.skipsRemoteCache,
            let (name, bytes) = try await host.restore(cache.request, for: cache.mounted.use.step, from: remote)
        {
            (cache.arrival, cache.isRestored) = ("restored from \(name) (\(ReadableNumber.bytes(bytes)))", true)
        }
        return cache
    }

    func lease(of request: CacheMounts.Request) -> CacheMounts.Lease? { caches[request.id]?.copy?.lease }

    /// - Parameter duration: nil for a command that failed.
    func noteRun(duration: Duration?) {
        for cache in caches.values {
            guard let copy = cache.copy else { continue }
            if cache.isWritable { host.noteRun(of: cache.mounted.use, cache.request, on: copy, duration: duration) }
            if duration != nil, copy.isComplete { remote?.note(use(of: cache, copy)) }
        }
    }

    private func use(of cache: Cache, _ copy: HostCaches.Mounted) -> MountUse {
        let need = cache.request.need
        let write = cache.isWritable ? order.cacheWrite : nil
        let left = CacheNeed(cache: need.cache, writes: write.map { [CacheWrite(id: $0)] } ?? need.writes)
        return MountUse(
            copy: copy.place,
            request: CacheRequest(buildClass: buildClass, directory: cache.request.directory, need: left),
            steps: [cache.mounted.use.step], wasEmptied: copy.isNew && order.ignoresCache && need.generation > 0,
            wasRestored: cache.isRestored, hasDependents: !need.writes.isEmpty)
    }
}

extension StageOrder {
    /// With the ID of a new run's writes, if it has any and its client tracks them.
    var withCacheWrite: StageOrder {
        guard !cacheNeeds.isEmpty, MountedCache.all(in: work.mounts, of: title).contains(where: \.isWritable) else {
            return self
        }
        var order = self
        order.cacheWrite = CopyStore.randomID()
        return order
    }
}
