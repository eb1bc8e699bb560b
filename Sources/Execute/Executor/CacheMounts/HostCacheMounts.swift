// Gives steps the right copies of their cache mounts, and tells builds which copies this host has.
package import BlobStore
package import Digests
import Linux
import Sandbox
package import Stages
import SystemPackage
import Tasks

/// `CacheMountPeers` fetches copies of cache mounts from other nodes.
package protocol CacheMountPeers: Sendable {
    /// Returns when this host has the copy, with the bytes of file contents that were sent.
    func fetch(_ request: CacheMountRequest, from node: String, into caches: HostCacheMounts) async throws -> Int64
}

/// `CacheMountRequest` asks for a copy that covers `need`, within one partition.
package struct CacheMountRequest: Hashable, Sendable {
    package let partition: String
    /// As `CacheMountCopies.Place.directory`.
    package let directory: BlobDigest
    package let need: CacheMountNeed

    package init(partition: String, directory: BlobDigest, need: CacheMountNeed) {
        self.partition = partition
        self.directory = directory
        self.need = need
    }

    var key: CacheMountKey { CacheMountKey(cache: need.cache, partition: partition) }
}

/// `HostCacheMounts` is the entry point to this host's cache mounts. Each process has one, and all its calls block their
/// thread.
package final class HostCacheMounts: Sendable {
    /// The polling interval for a lock, since flock cannot be awaited.
    static let lockInterval = Duration.milliseconds(20)

    let copies: CopyStore
    package let sender: CacheMountSender
    private let peers: (any CacheMountPeers)?
    /// Steps that need the same cache fetch it one after the other: the second often finds it there.
    private let fetches = SingleFlight<CacheMountKey>()

    package init(store: Store, peers: (any CacheMountPeers)? = nil) {
        copies = CopyStore(store)
        self.peers = peers
        sender = CacheMountSender(copies)
    }

    private var histories: CacheMountHistories { copies.store.cacheHistories }

    // MARK: Queries

    /// The copies that the scope would start from count as its own.
    package func answer(_ query: CacheMountQuery, for scope: StepScope) -> CacheMountReport {
        var report = answer(query, for: scope.mountPartition)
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
            guard copies.store.cacheFolder.hasRecord(key.digest) || directory.map(histories.hasCache) == true else {
                continue
            }
            try? copies.update(key, directory: directory) { copies in
                report.items.append(copies.answer(item))
                if !copies.isWarm { superseded.insert(item.cache) }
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

    // MARK: Steps

    /// Fetches a copy unless this host has one. The caller must hold no copy, because a sender may be waiting for it.
    ///
    /// - Returns: the sending node and the bytes sent, if a copy was fetched.
    func obtain(_ request: CacheMountRequest) async throws -> (node: String, bytes: Int64)? {
        guard let peers, !request.need.writes.isEmpty || request.need.saving > 0 else { return nil }
        _ = try copies.mounts()
        // A step whose copy is here does not wait for another step's fetch.
        guard try request.need.keepsSpare || candidates(request).isEmpty else { return nil }
        return try await fetches.run(request.key) {
            let own = try candidates(request)
            guard own.isEmpty else {
                // Without a spare the other nodes wait longer, which fails nothing.
                if request.need.keepsSpare, own.count == 1 { try? await duplicate(request, patience: 0, isSpare: true) }
                return nil
            }
            var reasons: [String] = []
            for node in request.need.holders {
                do { return (node, try await peers.fetch(request, from: node, into: self)) } catch {
                    try Task.checkCancellation()
                    reasons.append("\(node): \(error)")
                }
            }
            guard !reasons.isEmpty, !request.need.mayStartEmpty else { return nil }
            throw CacheMountUnavailable("cannot fetch a cache mount from " + reasons.joined(separator: "; "))
        }
    }

    /// Restores a copy from a remote cache, unless this host has one.
    func restore(_ request: CacheMountRequest, for step: BlobDigest, from remote: any RemoteCacheMounts) async throws
        -> (
            name: String, bytes: Int64
        )?
    {
        _ = try copies.mounts()
        guard !hasCopy(for: request) else { return nil }
        return try await fetches.run(request.key) {
            hasCopy(for: request) ? nil : await remote.restore(request, for: step)
        }
    }

    func hasCopy(for request: CacheMountRequest) -> Bool { (try? candidates(request))?.isEmpty == false }

    /// Whether a secret has touched a copy of a cache that the step of a protected ref mounts.
    func hasSecrets(for order: ExecRequest, in scope: StepScope) -> Bool {
        guard CachePartition(name: scope.partition).isProtected else { return false }
        return MountedCache.all(in: order.work.mounts, of: order.title).contains { cache in
            // An unreadable record may hide a secret.
            do { return try hasSecrets(CacheMountKey(cache: cache.id, partition: scope.partition)) ?? false } catch {
                return true
            }
        }
    }

    /// Whether a secret has touched a copy since the cache was last emptied. Nil for a cache that this host does not have.
    func hasSecrets(_ key: CacheMountKey) throws -> Bool? {
        guard copies.store.cacheFolder.hasRecord(key.digest) else { return nil }
        return try copies.update(key, directory: nil) { record in
            record.entries.contains { $0.copy.hasSecrets && $0.copy.generation >= record.generation }
        }
    }

    /// The answer may change until the copy is frozen.
    package func mayExport(_ request: CacheMountRequest, to audience: BlobDigest) -> Bool {
        (try? candidates(request))?.contains { $0.copy.mayBeExported(to: audience) } == true
    }

    private func candidates(_ request: CacheMountRequest) throws -> [CacheMountCopies.Entry] {
        try copies.update(request.key, directory: request.directory) {
            $0.candidates(for: request.need, in: request.directory, step: nil)
        }
    }

    private func duplicate(_ request: CacheMountRequest, patience: Int64, isSpare: Bool) async throws {
        var need = request.need
        need.patience = patience
        let frozen = try await sender.freeze(
            CacheMountRequest(partition: request.partition, directory: request.directory, need: need))
        let header = CopyHeader(of: frozen.entry, in: copies.store.cacheFolder)
        try CacheMountReceiver(
            request, header: header, listing: frozen.listing, copies, origin: isSpare ? .spare : .duplicate
        ).commit()
        withExtendedLifetime(frozen) {}
    }

    func mount(_ request: CacheMountRequest, _ wish: CopyChooser.Wish) async throws -> MountedCopy {
        let steps = histories.read(request.key.digest)?.steps ?? []
        let runs = steps.last { $0.name == wish.step } ?? steps.last
        let saving = runs?.firstRun.map { cold in max(cold - (runs?.laterRuns ?? cold / 2), 0) } ?? 0
        while true {
            do {
                return try await CopyChooser(request, wish, saving: saving, in: copies).mount()
            } catch is CopyChooser.Reserved {
                try await duplicate(request, patience: .max, isSpare: false)
            }
        }
    }

    /// A history that cannot be written costs a cold run at most, so it fails no step.
    ///
    /// - Parameter duration: nil for a command that failed.
    func noteRun(of use: CacheMountUse, _ request: CacheMountRequest, on mounted: MountedCopy, duration: Duration?) {
        // Later steps of the build may count on what this one left there.
        copies.store.pins.noteUse([ItemName(.cache, CopyStore.name(mounted.place))])
        let key = CacheMountKey(cache: use.cache, partition: request.partition).digest
        var history = CacheMountHistory(directory: request.directory)
        if !mounted.isNew || mounted.place.number > 0, let known = histories.read(key),
            known.directory == request.directory
        {
            history = known
        }
        history.record(
            use.step, at: FileTime.present.unixMilliseconds, duration: duration.map { Int64($0 / .milliseconds(1)) })
        try? histories.write(key, history)
    }

    /// Returns the longest time that moving a copy with the request's write would take, or 0 if nothing can move.
    func moveTime(after order: ExecRequest, for partition: String) -> Int64 {
        guard peers != nil, let write = order.cacheWrite else { return 0 }
        let keys = order.cacheNeeds.map { CacheMountKey(cache: $0.cache, partition: partition) }
        return keys.compactMap { try? moveTime(of: write, in: $0) }.max() ?? 0
    }

    private func moveTime(of write: BlobDigest, in key: CacheMountKey) throws -> Int64 {
        let written = try copies.update(key, directory: nil) { $0.entries.first { $0.copy.writes.contains(write) } }
        return try written.map { try CopyScanner(copies).moveTime(of: $0, in: key) } ?? 0
    }

    // MARK: Handover

    /// One request for each copy that is worth keeping, the most recently used first.
    package var handovers: [CacheMountRequest] {
        copies.records.flatMap { record in
            record.copies.entries.filter { $0.usedAt > 0 && $0.copy.generation >= record.copies.generation }
                .map { (key: record.key, entry: $0) }
        }
        .filter { copies.store.cacheFolder.contains(CopyStore.name($0.entry.place)) }
        .sorted { $0.entry.usedAt > $1.entry.usedAt }
        .map { key, entry in
            var need = CacheMountNeed(
                cache: key.cache, writes: [CacheMountWrite(id: entry.head)], generation: entry.copy.generation)
            need.fallback = .standIn
            need.onOverwrite = .ignore
            return CacheMountRequest(partition: key.partition, directory: entry.place.directory, need: need)
        }
    }

    /// Fetches the copy from a node that hands it over. It also merges that node's history, which attracts the cache's
    /// steps to this node.
    package func takeOver(_ request: CacheMountRequest, history: [UInt8], from node: String) async throws {
        var need = request.need
        need.holders = [node]
        need.fallback = .standIn
        need.onOverwrite = .ignore
        _ = try await obtain(CacheMountRequest(partition: request.partition, directory: request.directory, need: need))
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
