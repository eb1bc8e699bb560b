// Sets up the eviction of a node's store from its config, with its log lines and metrics.
package import BlobStore
package import Logging
import Reports
package import Settings
import Synchronization

extension StoreEvictor {
    static func ofNode(_ store: Store, _ settings: NodeSettings, _ logger: Logger) -> StoreEvictor {
        logging(
            to: logger, store, budget: settings.capacity.disk.map { Int64($0) },
            reserve: settings.capacity.reserveBytes(onDiskOf: store.diskBytes), caches: settings.registry.caches)
    }

    package static func logging(
        to logger: Logger, _ store: Store, budget: Int64?, reserve: Int64, caches: [RepoPattern] = []
    ) -> StoreEvictor {
        let cleaning = NodeCleaning(StoreCleaning(store, caches: caches), logger)
        return StoreEvictor(for: store, budget: budget, reserve: reserve) { try cleaning.clean($0) }
    }
}

/// `NodeCleaning` runs one garbage collection and logs its result. It warns at most once a minute.
private final class NodeCleaning: Sendable {
    /// A full disk is looked at every second.
    private static let warningInterval = Duration.seconds(60)

    private let cleaning: StoreCleaning
    private let logger: Logger
    private let warnedAt = Mutex<ContinuousClock.Instant?>(nil)

    init(_ cleaning: StoreCleaning, _ logger: Logger) {
        self.cleaning = cleaning
        self.logger = logger
    }

    func clean(_ request: CleaningRequest) throws -> CleaningReport? {
        do {
            let report = try cleaning.clean(request) { try Task.checkCancellation() }
            if let report { log(report, of: request) }
            return report
        } catch  where !(error is CancellationError) {
            warn("garbage collection failed", ["reason": "\(error)"])
            throw error
        }
    }

    private func log(_ report: CleaningReport, of request: CleaningRequest) {
        if report.freedBytes > 0 {
            logger.info(
                "garbage collection finished", metadata: ["freed": "\(ReadableNumber.bytes(report.freedBytes))"])
        }
        let size = report.storeBytes
        let lacking = max(request.reserve - report.available, size - (request.budget ?? size), 0)
        guard lacking > 0 && report.shortfall > 0 || !report.failures.isEmpty else { return }
        warn(
            "disk usage exceeds the configured limit",
            [
                "lacking": "\(ReadableNumber.bytes(lacking))",
                "available": "\(ReadableNumber.bytes(report.available))",
                "failures": "\(report.failures.joined(separator: "; "))",
            ])
    }

    private func warn(_ message: Logger.Message, _ metadata: Logger.Metadata) {
        if let last = warnedAt.withLock({ $0 }), last.duration(to: .now) < Self.warningInterval { return }
        warnedAt.withLock { $0 = .now }
        logger.warning(message, metadata: metadata)
    }
}

extension MetricsPage {
    mutating func add(diskOf store: Store) {
        let statistics = store.evictor?.statistics
        if let bytes = statistics?.storeBytes {
            gauge("weft_store_bytes", "Total size of the store, updated at least once a minute.", Double(bytes))
        }
        gauge("weft_disk_free_bytes", "Free space on the store's file system.", Double(store.freeBytes))
        gauge("weft_disk_full", "1 if eviction cannot free enough disk space to accept work.", store.isFull ? 1 : 0)
        guard let statistics else { return }
        counter("weft_evictions_total", "Eviction runs that deleted something.", Double(statistics.evictions))
        for (kind, bytes) in statistics.evictedBytes.sorted(by: { $0.key < $1.key }) {
            counter("weft_evicted_bytes_total", "Bytes evicted from the store.", Double(bytes), ["kind": kind.rawValue])
        }
        counter(
            "weft_eviction_wait_seconds_total", "Time that steps and transfers waited for disk space.",
            statistics.waitTime / .seconds(1))
    }
}
