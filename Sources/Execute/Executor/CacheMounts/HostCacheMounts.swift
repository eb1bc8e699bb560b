// Moves snapshots of cache mounts to and from this host, and tells builds which ones it has.
package import BlobStore
package import Digests
import Linux
package import Stages
import Tasks

/// `CacheMountPeers` fetches snapshots of cache mounts from other nodes.
package protocol CacheMountPeers: Sendable {
    /// Returns when this host has the snapshot, with the bytes of file contents that were sent.
    func fetch(_ request: CacheMountRequest, from node: String, into caches: HostCacheMounts) async throws -> Int64
}

/// `CacheMountRequest` asks for a snapshot within one partition.
package struct CacheMountRequest: Hashable, Sendable {
    package let partition: String
    /// As `MountSnapshot.directory`.
    package let directory: BlobDigest
    package var need: CacheMountNeed
    /// As `MountSnapshot.step`. With it, the request is for the snapshot that warms this step most. Without it, it is for
    /// the one that the need's writes made.
    package var step: BlobDigest?

    package init(partition: String, directory: BlobDigest, need: CacheMountNeed, step: BlobDigest? = nil) {
        self.partition = partition
        self.directory = directory
        self.need = need
        self.step = step
    }

    /// Asks for exactly this snapshot.
    init(for snapshot: MountSnapshot, of key: CacheMountKey) {
        let need = CacheMountNeed(
            cache: key.cache, writes: [snapshot.id], generation: snapshot.summary.generation)
        self.init(partition: key.partition, directory: snapshot.directory, need: need)
    }

    var key: CacheMountKey { CacheMountKey(cache: need.cache, partition: partition) }

    func choose(from snapshots: MountSnapshots) -> MountSnapshot? {
        guard let step else { return snapshots.base(for: need, in: directory) }
        return snapshots.tips(for: need, in: directory, step: step).first
    }

    /// With `step`, the need's write must be the ID of a snapshot.
    func accepts(_ snapshot: MountSnapshot) -> Bool {
        snapshot.summary.generation >= need.generation
            && (step == nil
                ? snapshot.summary.covers(need.writes) : need.writes.allSatisfy { snapshot.continues($0) })
    }
}

/// `HostCacheMounts` is the entry point to this host's cache mounts. Each process has one, and all its calls block their
/// thread.
package final class HostCacheMounts: Sendable {
    /// The most snapshots of one cache that a draining node hands over.
    private static let handoversMax = 32

    let records: SnapshotRecords
    private let peers: (any CacheMountPeers)?
    /// Steps that need the same cache fetch it one after the other: the second often finds it there.
    private let fetches = SingleFlight<CacheMountKey>()

    /// Only a node has `peers`, a `witness` and `refreshes`.
    package init(
        store: Store, peers: (any CacheMountPeers)? = nil, witness: (any StepSigner)? = nil,
        refreshes: RefreshLog? = nil
    ) {
        records = SnapshotRecords(store: store, witness: witness, refreshes: refreshes)
        self.peers = peers
    }

    private var histories: CacheMountHistories { records.store.cacheHistories }

    // MARK: Queries

    /// The snapshots that the scope would start from count as its own.
    package func answer(_ query: CacheMountQuery, for scope: StepScope) -> CacheMountReport {
        var report = CacheMountReport()
        for partition in scope.own { report.add(answer(query, for: partition)) }
        MountSeeds(for: scope, on: self).add(to: &report, for: query)
        return report
    }

    func answer(_ query: CacheMountQuery, for partition: String) -> CacheMountReport {
        var report = CacheMountReport()
        var superseded: Set<BlobDigest> = []
        for item in query.items {
            let key = CacheMountKey(cache: item.cache, partition: partition)
            // The user of the host has no class in the directory's name.
            let directory = histories.read(key.digest)?.directory ?? (partition.isEmpty ? item.cache : nil)
            guard records.store.cacheFolder.hasRecord(key.digest) || directory.map(histories.hasCache) == true else {
                let generation = records.generation(of: key, atLeast: item.generation)
                if generation > 0 {
                    report.items.append(.init(cache: item.cache, generation: generation, snapshots: []))
                }
                continue
            }
            try? records.update(key, directory: directory) { snapshots in
                report.items.append(snapshots.answer(item, isPersonal: CachePartition(name: partition).isPersonal))
                if !snapshots.isWarm { superseded.insert(item.cache) }
            }
        }
        let now = FileTime.present.unixMilliseconds
        for (cache, uses) in Dictionary(grouping: query.uses, by: \.cache) where !superseded.contains(cache) {
            guard let history = histories.read(CacheMountKey(cache: cache, partition: partition).digest) else {
                continue
            }
            for use in uses {
                let step = history.steps.last { $0.name == use.step }
                report.warmth[use] = CacheMountWarmth(
                    idle: step.map { max(now - $0.usedAt, 0) }, coldRun: step?.firstRun, warmRun: step?.laterRuns)
            }
        }
        return report
    }

    private func read<Value>(_ request: CacheMountRequest, _ body: (MountSnapshots) -> Value) throws -> Value {
        try records.update(request.key, directory: request.directory) { body($0) }
    }

    /// Returns the snapshot that the request would get on this host.
    func local(_ request: CacheMountRequest) throws -> MountSnapshot? { try read(request, request.choose) }

    package func has(_ request: CacheMountRequest) -> Bool { (try? local(request)) != nil }

    /// Whether a secret has touched a snapshot since the cache was last emptied. Nil for a cache that this host does not have.
    func hasSecrets(_ key: CacheMountKey) throws -> Bool? {
        guard records.store.cacheFolder.hasRecord(key.digest) else { return nil }
        return try records.update(key) { snapshots in
            snapshots.all.contains { $0.hasSecrets && $0.summary.generation >= snapshots.generation }
        }
    }

    /// False also if the mount was emptied after the snapshot was made.
    package func mayExport(_ request: CacheMountRequest, to audience: BlobDigest) -> Bool {
        let mayExport = try? read(request) { snapshots in
            request.choose(from: snapshots).map {
                $0.audiences.contains(audience) && $0.summary.generation >= snapshots.generation
            }
        }
        return mayExport == true
    }

    /// Returns the longest time that moving a snapshot of the request's write would take, or 0 if nothing can move.
    func moveTime(after order: ExecRequest, for partition: String) -> Int64 {
        guard peers != nil, let write = order.cacheWrite else { return 0 }
        let keys = order.cacheNeeds.map { CacheMountKey(cache: $0.cache, partition: partition) }
        return keys.compactMap { key in try? records.update(key) { $0[write]?.moveTime } }.max() ?? 0
    }

    /// A history that cannot be written costs a cold run at most, so it fails no step.
    ///
    /// - Parameter duration: nil for a command that failed.
    func noteRun(of use: CacheMountUse, _ request: CacheMountRequest, duration: Duration?) {
        let key = CacheMountKey(cache: use.cache, partition: request.partition).digest
        var history = CacheMountHistory(directory: request.directory)
        // The times of an evicted cache say nothing about the one that this run has begun.
        if (try? read(request) { $0.all.count > 1 }) == true, let known = histories.read(key),
            known.directory == request.directory
        {
            history = known
        }
        history.record(
            use.step, at: FileTime.present.unixMilliseconds, duration: duration.map { Int64($0 / .milliseconds(1)) })
        try? histories.write(key, history)
    }

    // MARK: Transfers

    /// Fetches a snapshot from the need's holders unless this host has one for the request.
    ///
    /// - Returns: the sending node and the bytes sent, if a snapshot was fetched.
    func obtain(_ request: CacheMountRequest) async throws -> (node: String, bytes: Int64)? {
        // A step whose snapshot is here does not wait for another step's fetch.
        guard let peers, !request.need.holders.isEmpty, !request.need.writes.isEmpty || request.need.saving > 0,
            try local(request) == nil
        else { return nil }
        return try await fetches.run(request.key) {
            guard try local(request) == nil else { return nil }
            var reasons: [String] = []
            for node in request.need.holders {
                do { return (node, try await peers.fetch(request, from: node, into: self)) } catch {
                    try Task.checkCancellation()
                    reasons.append("\(node): \(error)")
                }
            }
            throw CacheMountUnavailable("cannot fetch a cache mount from " + reasons.joined(separator: "; "))
        }
    }

    /// Restores a snapshot from a remote cache. A snapshot of other steps does not spare a step the restore of its own.
    ///
    /// - Parameter use: `CacheMountUse.step`.
    func restore(_ request: CacheMountRequest, for use: BlobDigest, from remote: any RemoteCacheMounts) async throws
        -> (name: String, bytes: Int64)?
    {
        func isWanted() throws -> Bool {
            try read(request) { snapshots in
                guard request.step != nil else { return request.choose(from: snapshots) == nil }
                return !snapshots.line(for: request.need, in: request.directory).contains { $0.step == request.step }
            }
        }
        guard try isWanted() else { return nil }
        return try await fetches.run(request.key) { try isWanted() ? await remote.restore(request, for: use) : nil }
    }

    /// Whether the header describes the snapshot that the request asks for, with all its names.
    package func isSnapshot(of request: CacheMountRequest, _ header: SnapshotHeader) -> Bool {
        (try? local(request))?.summary.writes == header.writes
    }

    package func hasSnapshot(_ header: SnapshotHeader, for request: CacheMountRequest) -> Bool {
        let names = try? read(request) { $0[header.snapshot.id]?.summary.writes }
        return names.map { Set($0).isSuperset(of: header.writes) } ?? false
    }

    /// Lists the snapshot that a request asks for. One that a step only wants in order to start warm must move in less time
    /// than it saves.
    package func send(_ request: CacheMountRequest) async throws -> SentSnapshot {
        guard let found = try local(request) else { throw CacheMountUnavailable("it has no such snapshot") }
        guard !request.need.writes.isEmpty || found.moveTime < request.need.saving else {
            throw CacheMountUnavailable("moving it would take longer than it saves")
        }
        let store = try await SnapshotStore(for: request, records)
        guard let open = try store.open(request.choose) else { throw CacheMountUnavailable("its snapshot is damaged") }
        return try SentSnapshot(open, of: store)
    }

    // MARK: Handover

    /// One request for each snapshot that is worth keeping, the most recently used first.
    package var handovers: [CacheMountRequest] {
        records.keys.flatMap { key in
            let current = try? records.update(key) { snapshots in
                snapshots.all.filter { $0.summary.generation >= snapshots.generation }
            }
            return (current ?? []).sorted { $0.usedAt > $1.usedAt }.prefix(Self.handoversMax).map { (key, $0) }
        }
        .sorted { $0.1.usedAt > $1.1.usedAt }
        .map { CacheMountRequest(for: $1, of: $0) }
    }

    /// Fetches the snapshot from a node that hands it over. It also merges that node's history, which attracts the cache's
    /// steps to this node.
    package func takeOver(_ request: CacheMountRequest, history: [UInt8], from node: String) async throws {
        var request = request
        request.need.holders = [node]
        _ = try await obtain(request)
        try add(history: history, of: request)
    }

    /// Adds what another host recorded.
    package func add(history: [UInt8], of request: CacheMountRequest) throws {
        guard var merged = CacheMountHistory(encoded: history), merged.directory == request.directory else { return }
        if let own = histories.read(request.key.digest) { merged.merge(own) }
        try histories.write(request.key.digest, merged)
    }

    package func history(of request: CacheMountRequest) -> [UInt8] { histories.read(request.key.digest)?.encoded ?? [] }
}
