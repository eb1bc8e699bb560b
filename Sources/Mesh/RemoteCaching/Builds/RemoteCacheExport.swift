// Writes a finished build's steps and cache mounts to the cache of one `--cache-to`.
import Digests
import Executor
import Fetching
package import Images
import Layers
package import Publishing
import Stages
import Synchronization
import Tasks

/// An export uploads each layer at most once, and writes a step's entry only after its blob. A failure is a warning and
/// never fails the build.
package final class RemoteCacheExport: Sendable {
    private static let writesAtOnce = 8
    /// The export reuses the listing of the build's import unless it is older than this.
    private static let listingAgeMax = Duration.seconds(10)

    private let target: NamedRemoteCache
    private let imports: RemoteCacheImports
    private let images: ImageExport
    private let repo: RepositoryName?
    /// The uploaded blobs by diff ID. A nil value marks a layer that is lost.
    private let uploaded = Mutex<[BlobDigest: RemoteCacheBlob?]>([:])
    private let uploads = SingleFlight<BlobDigest>()

    /// - Parameter repo: a repository that may have the layers already.
    package init(to target: NamedRemoteCache, imports: RemoteCacheImports, images: ImageExport, repo: RepositoryName?) {
        self.target = target
        self.imports = imports
        self.images = images.compressing(as: .standard)
        self.repo = repo
    }

    private var cache: RemoteCacheEndpoint { target.endpoint }
    private var host: RemoteCacheHost { cache.host }

    /// Runs the export. A failure is a warning, and what was written before it stays valid.
    package func run(_ used: UsedSteps, _ local: LocalCacheMounts?) async {
        let since = ContinuousClock.now - Self.listingAgeMax
        async let mountProblems = target.hasMounts ? exportMounts(used, local, since: since) : []
        var problems: [String] = []
        do { try await exportSteps(used, since: since) } catch { problems.append("\(error)") }
        problems += await mountProblems
        do { try await cache.commit(target.partition) } catch { problems.append("\(error)") }
        // Only the first problem is reported, because later ones mostly have the same cause.
        if let first = problems.first { warn(first) }
    }

    private func warn(_ problem: String) {
        if !Task.isCancelled { host.warn("cannot write the cache \(cache.name): \(problem)") }
    }

    // MARK: Steps

    private func exportSteps(_ used: UsedSteps, since: ContinuousClock.Instant) async throws {
        let keys = Set(used.steps.flatMap { UsedSteps.keys($0.key, $0.value.record) })
        let known = try await cache.existing(Array(keys), of: target.partition, since: since)
        let plan = ExportPlan(
            used.steps, in: used.order, hasAllSteps: target.hasAllSteps, beside: known, isFresh: host.isFresh)
        for batch in plan.batches { try await write(batch) }
        if plan.batches.isEmpty { try await cache.append([], of: target.partition) }
    }

    /// After a failed upload it still writes the steps whose layers have arrived, and the refreshes of the others.
    private func write(_ batch: ExportPlan.Batch) async throws {
        let layers = (batch.inputs.reversed() + batch.new).filter { !$0.isOmitted }.compactMap(\.record?.layer)
        var failure: (any Error)?
        do {
            _ = try await mapBounded(layers, atOnce: Self.writesAtOnce) { try await self.blob(of: $0) }
        } catch  where !Task.isCancelled { failure = error }
        let new = batch.new.map(withBlob)
        if new.contains(where: { !$0.isOmitted || $0.generation > 0 }) {
            do { try await cache.append(new + batch.inputs.map(withBlob), of: target.partition) } catch {
                throw failure ?? error
            }
        }
        if let failure { throw failure }
    }

    private func withBlob(_ entry: RemoteCacheEntry) -> RemoteCacheEntry {
        let stored = entry.withBlob { diffID in uploaded.withLock { $0[diffID] ?? nil } }
        return stored.isWhole ? stored : entry.omitting
    }

    private func blob(of layer: LayerID) async throws -> RemoteCacheBlob? {
        try await uploads.share(layer.diffID) {
            if let known = uploaded.withLock({ $0[layer.diffID] }) { return known }
            var blob: RemoteCacheBlob?
            do { blob = try await upload(layer) } catch let lost as LostLayer { warn("a step is left out: \(lost)") }
            uploaded.withLock { $0[layer.diffID] = .some(blob) }
            return blob
        }
    }

    private func upload(_ layer: LayerID) async throws -> RemoteCacheBlob {
        func blob(_ descriptor: Descriptor) -> RemoteCacheBlob {
            RemoteCacheBlob(layer.diffID, digest: descriptor.digest, size: descriptor.size)
        }
        if let known = imports.location(of: layer.diffID) {
            do {
                try await cache.transfers.upload(known.blob, from: known.cache)
                return known.blob
            } catch  where host.isDamaged(known.blob) {}
        }
        if let repository = cache.storage.repository {
            let pushed = blob(try await cache.withinBudget { try await images.push(layer, to: repository, near: repo) })
            if !host.isDamaged(pushed) { return pushed }
        }
        let stored = blob(try await images.storedBlob(of: layer))
        try await cache.transfers.upload(stored)
        return stored
    }

    // MARK: Cache mounts

    /// Exports the cache mounts, and returns a message for each failure.
    private func exportMounts(_ used: UsedSteps, _ local: LocalCacheMounts?, since: ContinuousClock.Instant) async
        -> [String]
    {
        guard let local, let audience = local.mountAudience else { return [] }
        let export = MountExport(cache: cache, caches: local.caches, audience: audience, sources: imports.sources)
        var problems: [String] = []
        for (id, mounts) in Dictionary(grouping: used.mounts, by: \.id) {
            let own = local.mounts.filter {
                $0.request.need.cache == id && ($0.wasEmptied || local.caches.mayExport($0.request, to: audience))
            }
            do {
                for use in own { try await export.export(use, since: since) }
                // An emptied mount must not get its old files back.
                guard !own.contains(where: \.wasEmptied) else { continue }
                let exported = Set(own.flatMap { [$0.step] + $0.otherSteps })
                for step in mounts.map(\.use.step) {
                    for slot in [MountUse.writers(of: step), step] where !exported.contains(slot) {
                        try await carryOver(id, for: slot, withLatest: own.isEmpty && slot == step)
                    }
                }
            } catch { problems.append("a cache mount is left out: \(error)") }
        }
        return problems
    }

    /// Keeps the mount of a step that did not run from being pruned, or from being left behind in another cache.
    private func carryOver(_ mount: BlobDigest, for step: BlobDigest, withLatest: Bool) async throws {
        let own = MountSummary.key(of: mount, step: step)
        let latest = MountSummary.key(of: mount, step: nil)
        for source in [target] + imports.sources where source.hasMounts && source.partition == target.partition {
            let entries = await MountImport(cache: source.endpoint, partition: source.partition).entries(
                of: mount, for: [step], withLatest: withLatest)
            guard var entry = entries.first else { continue }
            if source.endpoint === cache, host.isFresh(entry) { return }
            entry.keys = (withLatest && entries.count == 1 ? [own, latest] : [own]).filter(entry.keys.contains)
            guard !entry.keys.isEmpty, !entry.blobs.contains(where: host.isDamaged) else { return }
            for blob in entry.blobs { try await cache.transfers.upload(blob, from: source.endpoint) }
            try await cache.append([entry], of: target.partition)
            return
        }
    }
}
