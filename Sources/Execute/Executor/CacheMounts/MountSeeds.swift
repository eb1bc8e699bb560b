// Starts a review's cache mounts from those of its protected refs, and a client's personal ones from those of its class
// (Scopes.md#cache-mounts).
import BlobStore
import Digests
import Mirroring
import Sandbox
import Stages

/// `MountSeeds` links the files of another partition's snapshots into the scope's own. Nothing that a review sends changes a
/// protected snapshot.
struct MountSeeds {
    private let scope: StepScope
    private let host: HostCacheMounts

    init(for scope: StepScope, on host: HostCacheMounts) {
        self.scope = scope
        self.host = host
    }

    /// The partitions that the scope may only read, best first. Classes without logins share no mounts.
    private var partitions: [String] {
        CachePartition(name: scope.partition).isScoped ? scope.trusted + scope.protected : []
    }

    /// The partitions to copy from, best first.
    var sources: [String] { scope.own.dropFirst() + partitions }

    /// Says for the log where a seed came from.
    var origin: String { scope.common == nil ? "the protected refs" : "the class's mount" }

    private func permits(hasSecrets: Bool, of partition: String) -> Bool {
        !hasSecrets || scope.trusted.contains(partition)
    }

    /// Adds the protected snapshots to this host's answer. Their partitions hear only which writes are asked for.
    func add(to report: inout CacheMountReport, for query: CacheMountQuery) {
        for partition in partitions {
            let items = query.items.filter { isOpen($0.cache, of: partition) }
                .map { CacheMountQuery.Item(cache: $0.cache, writes: $0.writes) }
            report.add(host.answer(CacheMountQuery(uses: query.uses, items: items), for: partition))
        }
    }

    private func isOpen(_ cache: BlobDigest, of partition: String) -> Bool {
        guard let hasSecrets = try? host.hasSecrets(CacheMountKey(cache: cache, partition: partition)) else {
            return false
        }
        return permits(hasSecrets: hasSecrets, of: partition)
    }

    /// Gives the scope a snapshot for `request`, unless it has one. False if it has one, or no seed fits.
    ///
    /// - Parameters:
    ///   - mount: with the ID that all partitions share.
    ///   - remote: asked for a seed that no node has.
    func seed(
        _ request: CacheMountRequest, of mount: CacheMounts.Request, for step: BlobDigest,
        remote: (any RemoteCacheMounts)?
    ) async throws -> Bool {
        for partition in sources where !host.has(request) {
            let source = CacheMountRequest(
                partition: partition, directory: mount.named(in: partition).directory, need: request.need,
                step: request.step)
            _ = try? await host.obtain(source)
            if let remote, !host.has(source) { _ = try await host.restore(source, for: step, from: remote) }
            if try await link(source, to: request) { return true }
            try Task.checkCancellation()
        }
        return false
    }

    private func link(_ source: CacheMountRequest, to request: CacheMountRequest) async throws -> Bool {
        guard host.has(source) else { return false }
        let protected = try await SnapshotStore(for: source, host.records)
        defer { withExtendedLifetime(protected) {} }
        guard let seed = try protected.open(source.choose),
            permits(hasSecrets: seed.snapshot.hasSecrets, of: source.partition)
        else { return false }
        let store = try await SnapshotStore(for: request, host.records)
        var snapshot = try store.arrival(of: SnapshotHeader(seed.snapshot, inputs: seed.inputs))
        _ = try store.apply(.all, of: seed, to: &snapshot)
        try store.finishArrival(of: snapshot)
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
