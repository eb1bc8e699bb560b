// Starts a review's cache mounts from those of its repository's protected refs (Scopes.md#cache-mounts).
import BlobStore
import Digests
import Sandbox
import Stages

/// `MountSeeds` duplicates protected copies for a review. A review never mounts a protected copy, and nothing that it
/// sends changes the state of one.
struct MountSeeds {
    /// Milliseconds for which a review may hold back the protected refs' steps while it waits for their copy.
    private static let patienceMax: Int64 = 5_000

    private let scope: StepScope
    private let host: HostCacheMounts

    init(for scope: StepScope, on host: HostCacheMounts) {
        self.scope = scope
        self.host = host
    }

    /// The partitions to seed from, best first. Classes without logins share no mounts.
    private var partitions: [String] {
        CachePartition(name: scope.partition).isScoped ? scope.trusted + scope.protected : []
    }

    private func permits(hasSecrets: Bool, of partition: String) -> Bool {
        !hasSecrets || scope.trusted.contains(partition)
    }

    /// Adds the protected copies to this host's answer. Their partitions hear only which writes are asked for.
    func add(to report: inout CacheMountReport, for query: CacheMountQuery) {
        for partition in partitions {
            let items = query.items.filter { isOpen($0.cache, of: partition) }
                .map { CacheMountQuery.Item(cache: $0.cache, writes: $0.writes) }
            let seeds = host.answer(CacheMountQuery(uses: query.uses, items: items), for: partition)
            report.warmth.merge(seeds.warmth) { own, _ in own }
            for seed in seeds.items {
                let own = report.items.firstIndex { $0.cache == seed.cache }.map { report.items.remove(at: $0) }
                report.items.append(
                    CacheMountReport.Item(
                        cache: seed.cache, generation: max(own?.generation ?? 0, seed.generation),
                        copies: (own?.copies ?? []) + seed.copies))
            }
        }
    }

    private func isOpen(_ cache: BlobDigest, of partition: String) -> Bool {
        guard let hasSecrets = try? host.hasSecrets(CacheMountKey(cache: cache, partition: partition)) else {
            return false
        }
        return permits(hasSecrets: hasSecrets, of: partition)
    }

    /// Gives the scope a copy for `request`, unless it has one. False if it has one, or no protected copy fits.
    ///
    /// - Parameters:
    ///   - mount: with the ID that all partitions share.
    ///   - remote: asked for a protected copy that no node has.
    func seed(
        _ request: CacheMountRequest, of mount: CacheMounts.Request, for step: BlobDigest,
        remote: (any RemoteCacheMounts)?
    ) async throws -> Bool {
        for partition in partitions where !host.hasCopy(for: request) {
            var need = request.need
            need.keepsSpare = false
            need.patience = min(need.patience, Self.patienceMax)
            let source = CacheMountRequest(
                partition: partition, directory: mount.named(in: partition).directory, need: need)
            do {
                _ = try? await host.obtain(source)
                if let remote { _ = try await host.restore(source, for: step, from: remote) }
                if try await copy(source, to: request) { return true }
            } catch is CacheMountUnavailable {}
            try Task.checkCancellation()
        }
        return false
    }

    private func copy(_ source: CacheMountRequest, to request: CacheMountRequest) async throws -> Bool {
        var need = source.need
        // The copy is local, so any warm one is worth duplicating.
        need.saving = .max
        let frozen = try await host.sender.freeze(
            CacheMountRequest(partition: source.partition, directory: source.directory, need: need))
        defer { withExtendedLifetime(frozen) {} }
        guard permits(hasSecrets: frozen.state.hasSecrets, of: source.partition) else { return false }
        var header = CopyHeader(of: frozen.entry, in: host.copies.store.cacheFolder)
        header.entry.log.reservation = nil
        let receiver = try CacheMountReceiver(
            request, header: header, listing: frozen.listing, host.copies, origin: .duplicate)
        try receiver.commit()
        return true
    }
}

extension CacheMounts.Request {
    /// The same mount in one partition, which shares its directory with no other. No partition's name has a line break.
    func named(in partition: String) -> CacheMounts.Request {
        var named = self
        if !partition.isEmpty { named.id = "class \(partition)\n" + id }
        return named
    }
}
