// Finds out whether the store's disk was full at some time while a step ran.
import Reports
import Solver
import Synchronization

/// A program can ignore ENOSPC and exit with 0, as busybox's awk does, so an exit code does not show that a step's files
/// are complete. The kernel keeps no count of such errors: free space is sampled instead.
final class FreeSpaceWatch: Sendable {
    /// With less the disk counts as full: file systems refuse writes before they report 0.
    static let bytesMin: Int64 = 1 << 20
    private static let interval = Duration.milliseconds(50)

    private let free: @Sendable () -> Int64
    /// The least that was free during each running step.
    private let lowest = Mutex<(steps: [Int: Int64], lastID: Int)>(([:], 0))

    init(free: @escaping @Sendable () -> Int64) { self.free = free }

    /// A sample counts for all running steps. Take one before files are deleted: a stage that filled the disk may be
    /// gone before the next timed sample.
    func sample() {
        guard lowest.withLock({ !$0.steps.isEmpty }) else { return }
        let bytes = free()
        lowest.withLock { $0.steps = $0.steps.mapValues { min($0, bytes) } }
    }

    /// The result of `step`, and the least free space that was seen while it ran.
    func watching<Outcome>(_ step: () async throws -> Outcome) async throws -> (outcome: Outcome, lowest: Int64) {
        let id = lowest.withLock { state in
            state.lastID += 1
            state.steps[state.lastID] = .max
            return state.lastID
        }
        defer { lowest.withLock { $0.steps[id] = nil } }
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

/// Another node may have more space.
struct FullDiskDuringStep: RetryableFailure, CustomStringConvertible {
    let left: Int64

    var description: String {
        "the store's disk had almost no space left while the command ran (\(ReadableNumber.bytes(left))), so its files "
            + "may be incomplete and were discarded: check `df -h` and `df -i`, free disk space and build again"
    }
}
