// Frees disk space in a store that other processes use at the same time.
package import Digests
import Linux
import SystemPackage

/// Only one cleaner deletes from a store at a time, and it never deletes a pinned item. The store is consistent
/// wherever a cleaning is interrupted.
package struct StoreCleaner: Sendable {
    let store: Store
    private let owners: [any StoreClaims]
    private let layersOfStep: @Sendable ([UInt8]) -> [BlobDigest]?

    /// The most rounds of one cleaning. Open and linked files keep their blocks, so a round may free less than planned.
    private static let roundsMax = 4
    /// The most attempts to take the cleaning lock, 5 ms apart.
    private static let lockTriesMax = 40

    /// - Parameters:
    ///   - owners: all who keep something in the store.
    ///   - layersOfStep: the layers that a step's record names; nil when it is of no use.
    package init(
        _ store: Store, owners: [any StoreClaims], layersOfStep: @escaping @Sendable ([UInt8]) -> [BlobDigest]?
    ) {
        self.store = store
        self.owners = owners
        self.layersOfStep = layersOfStep
    }

    /// Frees what `request` asks for, or returns nil while another process cleans the store. `checkpoint` may throw
    /// between any two steps. The store stays consistent, and the next cleaning empties what is left in the trash.
    package func clean(
        _ request: CleaningRequest, checkpoint: () throws -> Void = {}
    ) throws -> CleaningReport? {
        try clean(request, now: UnixTime.seconds, checkpoint)
    }

    func clean(_ request: CleaningRequest, now: Int64, _ checkpoint: () throws -> Void) throws -> CleaningReport? {
        var lock = try lock()
        guard lock != nil else { return nil }
        defer { withExtendedLifetime(lock) {} }
        store.freeSpace.sample()
        // This write may fail on a full disk, which must not stop the cleaning.
        try? store.pins.settle()
        var report = CleaningReport()
        var isFirst = true
        var isDiskFull = false
        for count in 1...Self.roundsMax {
            if !request.isDryRun { try ItemRemover(store: store).emptyTrash(checkpoint) }
            let before = report.freedBytes
            let mayRetry = { count < Self.roundsMax && lock != nil }
            do {
                var round = try CleaningRound(request, of: store, now: now, isFirst: isFirst, owners, layersOfStep)
                if isDiskFull {
                    try round.runOnFullDisk(&report, checkpoint)
                } else {
                    // A server's callers may ask for lists at any rate, which must not keep eviction waiting.
                    try round.run(&report, checkpoint) { if request.isDryRun { lock = nil } }
                }
            } catch is StoreIndex.SessionEnded where mayRetry() {
                continue
            } catch let error as StoreError where error.isDiskFull && mayRetry() {
                isDiskFull = true
                continue
            }
            isFirst = false
            let isEnough = try Disk.availableBytes(store.root) >= request.reserve
            if request.isDryRun || isEnough || report.freedBytes == before { break }
        }
        if !request.isDryRun { tidy(after: report, now: now) }
        report.available = try Disk.availableBytes(store.root)
        return report
    }

    private func tidy(after report: CleaningReport, now: Int64) {
        try? IndexUpdate.dropOldEvents(of: store.index, now: now)
        try? store.index.shrink()
        guard report.freed[.cache] != nil else { return }
        store.cacheHistories.removeOrphans()
        store.cacheFolder.removeOrphans()
    }

    private struct IsBusy: Error {}

    /// Returns nil if another process holds the lock. It retries, because a process that is being spawned briefly holds
    /// all locks of its parent.
    private func lock() throws -> FileLock? {
        var tries = 0
        do {
            return try FileLock.wait(StorePlaces(root: store.root).cleaningLock) {
                tries += 1
                if tries == Self.lockTriesMax { throw IsBusy() }
            }
        } catch is IsBusy { return nil }
    }
}
