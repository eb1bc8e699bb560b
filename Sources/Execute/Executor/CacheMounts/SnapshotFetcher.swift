// Brings the snapshots that one cache mount of a step needs or profits from to this host.
import Digests
import Reports
import Sandbox
import Stages

/// `SnapshotFetcher` asks peers, then a remote cache, then `MountSeeds`. It fails only if the snapshot of the step's
/// writers can't be had.
struct SnapshotFetcher {
    /// `Arrival` says where a snapshot came from.
    struct Arrival {
        let text: String
        var isRestored = false
    }

    let host: HostCacheMounts
    let scope: StepScope
    let remote: (any RemoteCacheMounts)?
    /// The mount, with the ID that all partitions share.
    let mount: CacheMounts.Request
    let use: CacheMountUse

    /// Returns nil if nothing was fetched.
    ///
    /// - Parameter isCold: the step gets only what its writers left.
    func fetch(_ request: CacheMountRequest, isWritable: Bool, isCold: Bool) async throws -> Arrival? {
        guard !request.need.writes.isEmpty else {
            return !isCold && (isWritable || !host.has(request)) ? try await warm(request) : nil
        }
        var written = request
        written.step = nil
        let arrival = try await bring(written)
        // What continues a snapshot of this host is on this host too, or the scheduler has preferred a cold start.
        guard isWritable, !isCold, let base = try host.local(written), base.isForeign else { return arrival }
        var continued = request
        continued.need.writes = [base.id]
        let later = try await warm(continued)
        return arrival ?? later
    }

    private func warm(_ request: CacheMountRequest) async throws -> Arrival? {
        do { return try await bring(request) } catch is CacheMountUnavailable { return nil }
    }

    private func bring(_ request: CacheMountRequest) async throws -> Arrival? {
        var failure: CacheMountUnavailable?
        do {
            if let (node, bytes) = try await host.obtain(request) {
                return Arrival(text: "moved from \(node) (\(ReadableNumber.bytes(bytes)) sent)")
            }
        } catch let error as CacheMountUnavailable { failure = error }
        if let remote, let (name, bytes) = try await host.restore(request, for: use.step, from: remote) {
            return Arrival(text: "restored from \(name) (\(ReadableNumber.bytes(bytes)))", isRestored: true)
        }
        // The request's holders may have only a seed.
        let seeds = MountSeeds(for: scope, on: host)
        if try await seeds.seed(request, of: mount, for: use.step, remote: remote) {
            return Arrival(text: "copied from \(seeds.origin)")
        }
        if let failure { throw failure }
        return nil
    }
}
