// The cache mounts of one step, from fetching them to the record of its run.
import Digests
import Reports
import Sandbox
import Stages

struct StepCaches {
    private struct Cache {
        let mounted: MountedCache
        let target: String
        let mount: CacheMounts.Request
        let request: CacheRequest
        var isWritable: Bool
        var copy: HostCaches.Mounted?
    }

    private let host: HostCaches
    private let order: StageOrder
    private let buildClass: String
    /// By `CacheMounts.Request.id`.
    private var caches: [String: Cache] = [:]

    init(_ host: HostCaches, for order: StageOrder, buildClass: String) {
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
        var moves: [String: (node: String, bytes: Int64)] = [:]
        for (id, cache) in sorted { moves[id] = try await host.obtain(cache.request) }
        for (id, cache) in sorted {
            let copy = try await host.mount(
                cache.request, as: cache.mount,
                write: cache.isWritable ? order.cacheWrite ?? CopyStore.randomID() : nil,
                step: order.cacheNeeds.isEmpty ? nil : cache.mounted.use.step)
            caches[id]?.copy = copy
            let state =
                moves[id].map { "moved from \($0.node) (\(ReadableNumber.bytes($0.bytes)) sent)" }
                ?? (copy.isNew ? "empty" : "warm")
            let loss = copy.isComplete ? "" : ", without the lost files of earlier steps"
            report(
                .stageOutput(order.title, line: "weft: cache mount \(cache.target): \(state)\(loss)", isError: false))
        }
    }

    func lease(of request: CacheMounts.Request) -> CacheMounts.Lease? { caches[request.id]?.copy?.lease }

    /// - Parameter duration: nil for a command that failed.
    func noteRun(duration: Duration?) {
        for cache in caches.values where cache.isWritable {
            if let copy = cache.copy {
                host.noteRun(of: cache.mounted.use, cache.request, on: copy, duration: duration)
            }
        }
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
