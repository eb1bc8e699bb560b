// Cleaning of a node's store by its config: now and then, and whenever steps took the room.
import BlobStore
import Linux
import Logging
import Reports
import Settings
import Synchronization

struct NodeCleaning {
    private let cleaning: StoreCleaning
    private let pins: Pins
    private let request: CleaningRequest
    private let threads: BlockingThreads
    private let logger: Logger
    private let size = StoreSize()

    /// Between two looks at the disk.
    private static let interval = Duration.seconds(60)

    init(of store: Store, by settings: NodeSettings, on threads: BlockingThreads, _ logger: Logger) {
        let capacity = settings.capacity
        cleaning = StoreCleaning(store, caches: settings.registry.caches)
        pins = store.pins
        request = CleaningRequest(budget: capacity.disk.map { Int64($0) }, reserve: Int64(capacity.reserve))
        self.threads = threads
        self.logger = logger
    }

    /// Bytes of the store as they were when it was last cleaned; nil before.
    var storeBytes: Int64? { size.bytes.withLock { $0 } }

    /// Keeps the disk within the node's capacity until it is cancelled.
    func run() async {
        repeat { _ = await clean() } while (try? await Task.sleep(for: Self.interval)) != nil
    }

    /// False while somebody else cleans the store.
    func clean() async -> Bool {
        do {
            guard var report = try await round() else { return false }
            // The node takes no stage now, and would not for the hours that its leases last. A build that still misses one of
            // these layers has it made again.
            if report.available < request.reserve, report.kept[.pinned] != nil {
                try pins.endLeases()
                report = try await round() ?? report
            }
            noteShortfall(report)
        } catch is CancellationError {
            return false
        } catch { logger.warning("garbage collection failed", metadata: ["reason": "\(error)"]) }
        return true
    }

    private func round() async throws -> CleaningReport? {
        let report = try await withTaskExecutorPreference(threads) {
            try cleaning.clean(request) { try Task.checkCancellation() }
        }
        guard let report else { return nil }
        size.bytes.withLock { $0 = report.bytesBefore - report.freedBytes }
        if report.freedBytes > 0 {
            logger.info(
                "garbage collection finished", metadata: ["freed": "\(ReadableNumber.bytes(report.freedBytes))"])
        }
        return report
    }

    private func noteShortfall(_ report: CleaningReport) {
        guard report.shortfall > 0 || !report.failures.isEmpty else { return }
        logger.warning(
            "disk usage exceeds the configured limit",
            metadata: [
                "lacking": "\(ReadableNumber.bytes(report.shortfall))",
                "available": "\(ReadableNumber.bytes(report.available))",
                "failures": "\(report.failures.joined(separator: "; "))",
            ])
    }
}

/// Shared by all copies of a cleaning.
private final class StoreSize: Sendable {
    let bytes = Mutex<Int64?>(nil)
}
