// Handles the cache mounts of one step, from fetching them to keeping what it wrote.
import Digests
import InputTimes
import Layers
import Linux
import Reports
import Sandbox
import Stages

/// `StepCacheMounts` holds the snapshots that one step mounts. It fetches all before it locks any, and locks them in a
/// fixed order, so steps do not deadlock.
struct StepCacheMounts {
    /// `Cache` is one cache of the step, however many mounts name it.
    private struct Cache {
        let use: CacheMountUse
        let target: String
        /// The mount, with the ID that all partitions share.
        let mount: CacheMounts.Request
        let request: CacheMountRequest
        var isWritable = false
        var arrival: SnapshotFetcher.Arrival?
        var mounted: MountedSnapshot?

        var isTemporary: Bool { mount.sharing == .temporary }
    }

    private let host: HostCacheMounts
    private let order: ExecRequest
    private let work: RunWork
    private let step: InputStep
    private let scope: StepScope
    private let remote: (any RemoteCacheMounts)?
    /// By `CacheMounts.Request.id`.
    private var caches: [String: Cache] = [:]

    init(
        _ host: HostCacheMounts, for work: RunWork, of order: ExecRequest, scope: StepScope,
        remote: (any RemoteCacheMounts)?
    ) {
        self.remote = remote
        self.host = host
        self.order = order
        self.work = work
        self.scope = scope
        step = InputStep(work, of: order)
    }

    private var sorted: [(key: String, value: Cache)] { caches.sorted { $0.key < $1.key } }

    mutating func add(_ mount: RunMount, as request: CacheMounts.Request) {
        guard case .cache(_, _, _, let target, _, _, _, _, _) = mount,
            let cache = MountedCache(mount, of: order.title)
        else { return }
        let partition = scope.partition
        let wanted = CacheMountRequest(
            partition: partition, directory: request.named(in: partition).directory,
            need: order.cacheNeeds.first { $0.cache == cache.id } ?? CacheMountNeed(cache: cache.id),
            step: BlobDigest(of: Array((work.stableName ?? order.title.description).utf8)))
        var entry =
            caches[request.id]
            ?? Cache(
                use: cache.use, target: target, mount: request, request: wanted)
        if cache.isWritable { entry.isWritable = true }
        caches[request.id] = entry
    }

    mutating func mount(in place: StagePlace, report: (BuildEvent) -> Void) async throws {
        let remote = order.ignoresCache || order.skipsRemoteCache ? nil : remote
        for (id, cache) in sorted {
            let fetcher = SnapshotFetcher(
                host: host, scope: scope, remote: cache.isTemporary ? nil : remote, mount: cache.mount, use: cache.use)
            let isCold = isCold(cache)
            caches[id]?.arrival = try await fetcher.fetch(cache.request, isWritable: cache.isWritable, isCold: isCold)
        }
        for (id, cache) in sorted {
            let mounted = try await MountedSnapshot(
                cache.mount, of: SnapshotStore(for: cache.request, host.records), isWritable: cache.isWritable,
                isCold: isCold(cache), in: place)
            caches[id]?.mounted = mounted
            let line = "weft: cache mount \(cache.target): \(mounted.start.text(after: cache.arrival))"
            report(.stageOutput(order.title, line: line, isError: false))
        }
    }

    /// Whether the step gets only what its writers left.
    private func isCold(_ cache: Cache) -> Bool {
        cache.isTemporary || order.coldCaches.contains(cache.request.need.cache)
    }

    private var snapshots: [MountSnapshot] { sorted.compactMap(\.value.mounted?.start.files?.snapshot) }

    private var actors: MountSnapshot.Actors { snapshots.reduce(into: .init()) { $0.formUnion($1.actors) } }

    private var isProtected: Bool { CachePartition(name: scope.partition).isProtected }

    /// The step's result inherits this from the snapshots that it has mounted. Their nodes are left out, since a large
    /// mesh has too many.
    var taint: StepTaint {
        let hasSecrets = isProtected && snapshots.contains(where: \.hasSecrets)
        return StepTaint(audience: hasSecrets ? .scope : .repository, actors: actors.clients)
    }

    func root(of request: CacheMounts.Request) -> RootDirectory? { caches[request.id]?.mounted?.root }

    /// Decides the times that the step sees, and notes them for the snapshots that it may leave.
    func times(of tree: InputTree) -> ShownTimes {
        let mounts = sorted.compactMap(\.value.mounted)
        let comparisons = mounts.map { $0.compare(tree, for: step) }
        let shown = ShownTimes(tree, of: step, for: comparisons, now: .present)
        for (mount, comparison) in zip(mounts, comparisons) {
            mount.begin(step, on: tree, after: comparison, shown: shown.times)
        }
        return shown
    }

    /// Called when the command has ended. Throws `MountRetry` if it may have skipped a change to a file that was put back.
    func requireNoMisusedFile() throws {
        var misused: [BlobDigest: String] = [:]
        for cache in caches.values {
            misused[cache.request.need.cache] = try cache.mounted?.misusedFile().map {
                Layers.PathText.printable(Array(cache.target.utf8) + $0)
            }
        }
        guard let path = misused.values.min() else { return }
        throw MountRetry(
            caches: Set(misused.keys), cause: "\(path) was put back, and this run has not changed it again")
    }

    /// Called when the command has failed. Throws `MountRetry` if that may be due to files that BuildKit would not have
    /// given it: a mix of its writers' and its own, or those of the run that it repeats.
    func noteFailure() throws {
        let doubtful = caches.values.filter { cache in
            guard let start = cache.mounted?.start else { return false }
            return start.restoredCount > 0 || cache.request.need.isRerun && start.files?.snapshot.id != start.base?.id
        }
        if !doubtful.isEmpty {
            throw MountRetry(caches: Set(doubtful.map(\.request.need.cache)), cause: "it has failed")
        }
        try requireNoMisusedFile()
        // A shell would go on writing to the layers.
        if work.keepsFailedWrites, order.introspection == nil { try commit(duration: nil) }
    }

    /// Makes a snapshot of each writable mount.
    ///
    /// - Parameter duration: nil for a command that failed.
    func commit(duration: Duration?) throws {
        // The step may have copied from one of its mounts to another.
        let hasSecrets = isProtected && min(order.taint.audience, taint.audience) == .scope
        let audience = order.work.hasSecrets || !order.work.sshAgents.isEmpty ? nil : remote?.mountAudience
        let seeds = MountSeeds(for: scope, on: host).sources
        var actors = actors
        let isScoped = CachePartition(name: scope.partition).isScoped
        actors.formUnion(
            .init(clients: isScoped ? [] : order.taint.actors, nodes: [host.records.witness?.actor].compactMap(\.self)))
        for (_, cache) in sorted {
            let outcome = MountedSnapshot.Outcome(
                write: (duration == nil ? nil : order.cacheWrite) ?? .random(), use: cache.use,
                hasSucceeded: duration != nil, hasSecrets: hasSecrets, audience: cache.isTemporary ? nil : audience,
                actors: actors)
            let result = try cache.mounted?.commit(step, outcome)
            guard !cache.isTemporary else { continue }
            if result != nil { host.noteRun(of: cache.use, cache.request, duration: duration) }
            for var use in uses(of: cache, result) where duration != nil {
                use.seeds = seeds
                remote?.note(use)
            }
        }
    }

    /// A later job needs the writers' snapshot to run the step, and is warm with the step's own.
    private func uses(of cache: Cache, _ result: MountSnapshot?) -> [MountUse] {
        guard let start = cache.mounted?.start else { return [] }
        let need = cache.request.need
        var uses: [MountUse] = []
        if let base = start.base {
            var use = MountUse(
                CacheMountRequest(for: base, of: cache.request.key), step: MountUse.writers(of: cache.use.step))
            use.otherSteps = [MountUse.writers(of: nil)]
            use.isOfChain = true
            uses.append(use)
        }
        if let result {
            var use = MountUse(CacheMountRequest(for: result, of: cache.request.key), step: cache.use.step)
            // The first writer's next run would start from this snapshot here, too.
            use.otherSteps = [result.firstWriter].compactMap(\.self).filter { $0 != cache.use.step }
            use.wasEmptied = start.files == nil && order.ignoresCache && need.generation > 0 && !need.isRerun
            use.isOfChain = start.base != nil
            use.wasRestored = cache.arrival?.isRestored == true
            uses.append(use)
        }
        return uses
    }
}

extension WarmStart {
    /// Says for the log which snapshot the step got.
    fileprivate func text(after arrival: SnapshotFetcher.Arrival?) -> String {
        guard let files else { return "empty" }
        var parts = [arrival?.text ?? "warm"]
        if let base {
            parts.append(files.snapshot.id == base.id ? "as its writers left it" : "continuing an earlier run")
        }
        if mergedCount > 0 {
            parts.append("merged with \(mergedCount) overlapping \(mergedCount == 1 ? "run" : "runs")")
        }
        if restoredCount > 0 {
            parts.append("with \(restoredCount) \(restoredCount == 1 ? "file" : "files") of its writers put back")
        }
        return parts.joined(separator: ", ")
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
