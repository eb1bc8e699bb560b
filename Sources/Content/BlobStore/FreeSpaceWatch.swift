// Finds out whether the store's disk was full at some time while a step ran.
import Synchronization

/// The watch samples the free space, because the kernel keeps no count of ENOSPC errors. A program can ignore that
/// error and exit with 0, as busybox's awk does, so an exit code does not show that a step's files are complete.
package final class FreeSpaceWatch: Sendable {
    /// With less the disk counts as full: file systems refuse writes before they report 0.
    package static let bytesMin: Int64 = 1 << 20
    private static let interval = Duration.milliseconds(50)
    private static let cleanupTime = Duration.seconds(2)

    private let free: @Sendable () -> Int64
    /// The least that was free during each running step.
    private let lowest = Mutex<(steps: [Int: Int64], lastID: Int)>(([:], 0))
    private let lastEnd = Mutex<ContinuousClock.Instant?>(nil)
    private let shortages = Atomic(0)

    /// How many steps have run while the disk was full.
    package var shortageCount: Int { shortages.load(ordering: .relaxed) }

    /// A step runs, or the files of one may still be being deleted.
    var hasRecentSteps: Bool {
        lowest.withLock { !$0.steps.isEmpty }
            || lastEnd.withLock { $0.map { $0.duration(to: .now) < Self.cleanupTime } ?? false }
    }

    init(free: @escaping @Sendable () -> Int64) { self.free = free }

    /// A sample counts for all running steps. Take one before files are deleted: a stage that filled the disk may be
    /// gone before the next timed sample.
    package func sample() {
        guard lowest.withLock({ !$0.steps.isEmpty }) else { return }
        let bytes = free()
        lowest.withLock { $0.steps = $0.steps.mapValues { min($0, bytes) } }
    }

    /// The result of `step`, and the least free space that was seen while it ran.
    package func watching<Outcome>(_ step: () async throws -> Outcome) async throws -> (outcome: Outcome, lowest: Int64)
    {
        let id = lowest.withLock { state in
            state.lastID += 1
            state.steps[state.lastID] = .max
            return state.lastID
        }
        defer {
            lastEnd.withLock { $0 = .now }
            let least = lowest.withLock { $0.steps.removeValue(forKey: id) } ?? .max
            if least < Self.bytesMin { shortages.add(1, ordering: .relaxed) }
        }
        sample()
        let outcome = try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { while (try? await Task.sleep(for: Self.interval)) != nil { self.sample() } }
            defer { group.cancelAll() }
            return try await step()
        }
        sample()
        return (outcome, lowest.withLock { $0.steps[id] } ?? 0)
    }
}
