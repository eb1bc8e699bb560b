// One remote cache: reads and checks its entries, writes them, and moves their blobs to and from the store.
import BlobStore
import Digests
import Fetching
import Images
import Linux
import Publishing
import Registry
import Reports
import Stages
import Synchronization
import Tasks

package final class CacheEndpoint: Sendable {
    static let readsAtOnce = 16
    /// Below the timeout of the RPC with which a client asks a node.
    private static let readTimeout = Duration.seconds(15)
    /// Applies from a failure until the cache answers again.
    private static let probeTimeout = Duration.seconds(3)
    /// After a failed lookup all others are misses for so long: each step would otherwise wait for the timeout.
    private static let restTime = Duration.seconds(60)
    /// A write reads its entries again if its uploads took longer.
    private static let readAgeMax = Duration.milliseconds(500)

    let storage: any CacheStorage
    let host: CacheHost
    /// Nil on a node, which retries in the background.
    private let budget: RetryBudget?
    private let reads = KeyedFlights<Bool>(width: readsAtOnce)
    private let downloads = KeyedFlights<BlobDigest>()
    private let failedAt = Mutex<ContinuousClock.Instant?>(nil)

    package init(_ storage: any CacheStorage, on host: CacheHost) {
        self.storage = storage
        self.host = host
        budget = storage.repository.flatMap(host.budget)
    }

    var name: String { storage.name }
    var hasFailed: Bool { failedAt.withLock { $0 != nil } }

    /// Every request to the cache must run in here.
    func withinBudget<Value>(_ requests: () async throws -> Value) async throws -> Value {
        try await RetryBudget.$current.withValue(budget, operation: requests)
    }

    // MARK: Entries

    /// A failure is a warning and a miss.
    func lookUp(_ key: StageDigest, of buildClass: String) async -> CacheEntry? {
        func isResting(_ time: ContinuousClock.Instant?) -> Bool { time.map { .now < $0 + Self.restTime } ?? false }
        return try? await reads.run(true) {
            guard !isResting(failedAt.withLock { $0 }) else { return nil }
            do { return try await read(key, of: buildClass) } catch {
                try Task.checkCancellation()
                let before = failedAt.withLock { exchange(&$0, with: .now) }
                if !isResting(before) { host.warn("cannot read the cache \(name): \(error)") }
                return nil
            }
        }
    }

    /// The entry that a write would replace. Docker's registry answers 500 for a manifest that is damaged on its disk.
    func existing(_ key: StageDigest, of buildClass: String) async throws -> CacheEntry? {
        do {
            return try await read(key, of: buildClass)
        } catch  where error is DamagedIndex || (error as? RegistryError)?.status == 500 { return nil }
    }

    /// Nil when the entry is absent, damaged or not trusted.
    private func read(_ key: StageDigest, of buildClass: String) async throws -> CacheEntry? {
        let tag = CacheTag.of(key, buildClass: buildClass, scope: storage.scope)
        let bytes = try await manifest(at: tag)
        guard let bytes else { return nil }
        let refreshMax = StepChoice.refreshMax(at: host.now() * 1_000)
        guard case .image(let manifest)? = try? ManifestDocument(bytes, contentType: nil),
            let entry = CacheEntry(manifest),
            entry.buildClass == buildClass, entry.keys.contains(key),
            (entry.results + entry.omitted).allSatisfy({ $0.record.refreshedAt <= refreshMax })
        else {
            host.warn("the cache \(name) has a damaged entry, which counts as a miss")
            return nil
        }
        return host.trust.accepts(entry) ? entry : nil
    }

    private func manifest(at tag: String) async throws -> [UInt8]? {
        let start = ContinuousClock.now
        let limit = try min(hasFailed ? Self.probeTimeout : Self.readTimeout, budget?.remaining() ?? Self.readTimeout)
        let timeout = CacheError("a lookup, with its retries, took more than \(limit.components.seconds) s")
        do {
            let bytes = try await withinBudget {
                try await Deadline.within(limit, otherwise: timeout) { [storage] in try await storage.manifest(at: tag)
                }
            }
            failedAt.withLock { if let time = $0, time < start { $0 = nil } }
            return bytes
        } catch {
            budget?.charge(since: start)
            throw error
        }
    }

    /// Writes a step unless the cache has it, or has a later refresh of it or of a step that it depends on. Otherwise the
    /// last writer wins.
    ///
    /// - Parameters:
    ///   - draft: the entry without its blobs.
    ///   - upload: makes the cache have a layer. It gives nil for one that is lost.
    /// - Returns: whether the entry was written.
    func write(_ draft: CacheEntry, upload: (LayerName) async throws -> CacheBlob?) async throws -> Bool {
        let start = ContinuousClock.now
        guard var update = try await update(for: draft) else { return false }
        var entry = CacheEntry(buildClass: draft.buildClass)
        for result in draft.results {
            if let layer = result.record.layer, entry.blob(of: layer) == nil {
                guard let blob = try await upload(layer) else { break }
                entry.blobs.append(blob)
            }
            entry.results.append(result)
        }
        guard !entry.results.isEmpty else { return false }
        // Registries have no conditional write, so only a recent read protects a refresh that came during the uploads.
        if start.duration(to: .now) > Self.readAgeMax {
            guard let again = try await self.update(for: draft) else { return false }
            update = again
        }
        let lost = draft.results.dropFirst(entry.results.count).map(\.unsigned)
        entry.omitted = Array((update.later + lost + draft.omitted).prefix(CacheEntry.omittedMax))
        entry.results[0].record.createdAt = update.createdAt
        if try await !put(entry), update.isRefresh {
            host.warn(
                "cannot write the cache \(name): its tags are immutable, so builds that read it still get the results "
                    + "from before --no-cache. Let the tags `weft-cache-*` be overwritten, or use another cache")
        }
        return true
    }

    private struct Update {
        /// The draft has a refresh that the cache lacks.
        let isRefresh: Bool
        /// Refreshes that the draft lacks. The entry keeps them, so its readers learn of both sides' and build the step again.
        let later: [CachedResult]
        /// The earliest of the writers that built the same result, so that an image of cache hits keeps its digest.
        let createdAt: Int64?
    }

    /// Nil if the draft is not to be written.
    private func update(for draft: CacheEntry) async throws -> Update? {
        guard let result = draft.results.first else { return nil }
        var old: [CachedResult] = []
        for key in result.keys {
            guard let entry = try await existing(key, of: draft.buildClass) else { continue }
            if key == result.keys[0], host.has(result, in: entry) { return nil }
            old += entry.results + entry.omitted
        }
        let new = draft.results + draft.omitted
        let later = old.outdating(new).map(\.unsigned)
        let isRefresh = !new.outdating(old).isEmpty
        guard later.isEmpty || isRefresh else { return nil }
        let times = (old + [result]).filter { $0.record.isSameResult(as: result.record) }.compactMap(\.record.createdAt)
        return Update(isRefresh: isRefresh, later: later, createdAt: times.min())
    }

    /// The cache must have the entry's blobs. False if an immutable tag kept its old entry.
    ///
    /// - Parameter keys: those whose tags are set; nil for all of the entry's.
    @discardableResult
    func put(_ entry: CacheEntry, at keys: [StageDigest]? = nil) async throws -> Bool {
        var entry = entry
        (entry.usedAt, entry.seal) = (host.now(), entry.seal ?? host.trust.seal(of: entry))
        let (manifest, parts) = try entry.documents()
        let tags = (keys ?? entry.keys).map { CacheTag.of($0, buildClass: entry.buildClass, scope: storage.scope) }
        let hasMovedAll = try await withinBudget {
            for part in parts {
                try await storage.write(part.descriptor, mountFrom: nil, replacing: false, source: part.source)
            }
            return try await storage.put(manifest, at: tags)
        }
        failedAt.withLock { $0 = nil }
        return hasMovedAll
    }

    // MARK: Blobs

    /// Afterwards the store has the blob, verified.
    func download(_ blob: CacheBlob) async throws {
        let (store, digest, size) = (host.store, blob.descriptor.digest, blob.descriptor.size)
        try store.pins.leaseBlobs([digest])
        try await downloads.run(digest) {
            let stored = try? await host.threads.run { try store.blobs.verifiedSize(digest, inProcess: true) }
            if stored == size { return }
            guard size <= BlobDownloader.blobBytesMax else {
                throw CacheError("a blob has more than \(BlobDownloader.blobBytesMax) bytes")
            }
            await store.evictor?.makeSpace(forUnpacking: size)
            do {
                var writer = try store.blobs.begin(expecting: digest, size: size)
                try await withinBudget {
                    try await storage.read(
                        blob.descriptor, restart: { writer = try store.blobs.begin(expecting: digest, size: size) }
                    ) {
                        try writer.append($0)
                        let transfer = Transfer(.pull, subject: name, blob: digest)
                        host.report(.transferred(transfer, byteCount: writer.size, total: size))
                    }
                }
                _ = try writer.finish()
            } catch {
                if !Task.isCancelled { host.note(blob, isDamaged: true) }
                throw error
            }
        }
    }

    /// Brings the layer to the store. A fault of the cache is a warning, and gives false.
    func fetchLayer(_ blob: CacheBlob) async throws -> Bool {
        let store = host.store
        try store.pins.leaseLayers([blob.diffID])
        if store.layers.contains(blob.diffID) { return true }
        do {
            try await download(blob)
            try await host.threads.run {
                try store.layers.add(blob.descriptor.digest, expecting: blob.diffID) { try Task.checkCancellation() }
            }
            return true
        } catch  where !BlobDownloader.isDiskFull(error) {
            try Task.checkCancellation()
            host.note(blob, isDamaged: true)
            host.warn("cannot fetch a layer from the cache \(name): \(error)")
            return false
        }
    }

    /// - Parameter source: a cache that has the blob, from which it is mounted or else downloaded; nil for a blob of the store.
    func upload(_ blob: CacheBlob, from source: CacheEndpoint? = nil) async throws {
        let (host, descriptor, isDamaged) = (host, blob.descriptor, host.isDamaged(blob))
        let file = LazyBlob {
            try await source?.download(blob)
            try await host.threads.run { try host.store.blobs.verifyInProcess(descriptor.digest) }
            return (OwnedBlob(try host.store.blobs.open(descriptor.digest)), false)
        }
        let transfer = Transfer(.push, subject: name, blob: descriptor.digest)
        let other = isDamaged ? nil : source?.storage.repository
        try await withinBudget {
            try await storage.write(descriptor, mountFrom: other, replacing: isDamaged) { offset, count in
                let piece = try await file.file().read(offset, count)
                if !piece.isEmpty {
                    host.report(.transferred(transfer, byteCount: offset + Int64(piece.count), total: descriptor.size))
                }
                return piece
            }
        }
    }
}
