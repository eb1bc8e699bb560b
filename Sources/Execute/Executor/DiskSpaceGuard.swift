// Keeps free disk space on a node while untrusted steps run.
package import Linux
import Reports
import Sandbox
import Stages
import Synchronization

/// `DiskSpaceGuard` has the store evicted when space is scarce, and ends steps if that is not enough. Cgroups limit memory,
/// but nothing limits what a step writes, and the ledger may be on the same disk.
package final class DiskSpaceGuard: Sendable {
    /// `Step` is a running step, with the directory that it writes to and the way to end it.
    private struct Step: Sendable {
        /// The directory that receives the step's changes.
        let folder: String
        let end: @Sendable (any Error) -> Void
    }

    private struct State {
        var steps: [Int: Step] = [:]
        var numbers = 0
        /// The free bytes at the last check.
        var room = Int64.max
        /// Eviction has run, and disk space is still scarce.
        var isCleaned = false

        mutating func add(_ step: Step) -> Int {
            numbers += 1
            steps[numbers] = step
            return numbers
        }
    }

    /// The time between two checks.
    private static let interval = Duration.seconds(1)

    private let floor: Int64
    private let threads: BlockingThreads
    private let free: @Sendable () -> Int64
    private let clean: @Sendable () async -> Bool
    private let state = Mutex(State())

    /// - Parameter floor: is in bytes. With less free space the store is cleaned, and if that is not enough, the step
    /// that took the space is ended. With less than half of it, all steps are ended at once.
    ///
    /// - Parameter free: returns the free bytes of the disk.
    ///
    /// - Parameter clean: waits for eviction, and returns false while that may still free more.
    package init(
        floor: Int64, threads: BlockingThreads, free: @escaping @Sendable () -> Int64,
        clean: @escaping @Sendable () async -> Bool
    ) {
        self.floor = floor
        self.threads = threads
        self.free = free
        self.clean = clean
    }

    /// The other half of the reserve lets running steps finish.
    package static func floor(ofReserve reserve: Int64) -> Int64 { reserve / 2 }

    /// With less free space no step may run.
    var bytesMin: Int64 { floor / 2 }

    /// Checks the disk periodically until the task is cancelled.
    package func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { while (try? await Task.sleep(for: Self.interval)) != nil { await self.look() } }
            // Cleaning has a task of its own, because it is slow and steps write meanwhile.
            group.addTask { while (try? await Task.sleep(for: Self.interval)) != nil { await self.makeRoom() } }
        }
    }

    /// Has the store cleaned when disk space is scarce. If that frees too little, it is not repeated until space has
    /// recovered, because eviction continues by itself.
    func makeRoom() async {
        guard free() < floor else { return state.withLock { $0.isCleaned = false } }
        guard !state.withLock({ $0.isCleaned }) else { return }
        let isOver = await clean()
        let isScarce = free() < floor
        state.withLock { $0.isCleaned = isOver && isScarce }
    }

    func look() async {
        let room = free()
        let (steps, isGrowing, isCleaned) = state.withLock { state in
            defer { state.room = room }
            return (state.steps, room > state.room, state.isCleaned)
        }
        // Deleting an ended step's files takes time. While free space grows, no other step is ended because of them.
        guard room < floor, room < bytesMin || (isCleaned && !isGrowing) else { return }
        let sizes = await withTaskExecutorPreference(threads) {
            steps.mapValues { TreeSize.bytes(below: $0.folder) }
        }
        guard let greatest = sizes.max(by: { $0.value < $1.value }) else { return }
        let isGuilty = hasTaken(greatest.value)
        if isGuilty { steps[greatest.key]?.end(DiskSpaceExceeded(byteCount: greatest.value, left: room)) }
        // The sizes miss cache mounts and deleted files that are still open, so all steps are ended.
        guard room < bytesMin else { return }
        for (number, step) in steps where !isGuilty || number != greatest.key { step.end(LowDiskSpace()) }
    }

    /// Returns the cause of a step's failure, if it filled the disk between two checks.
    func fault(of folder: String) async -> DiskSpaceExceeded? {
        let room = free()
        // With more free space the step has not met a full disk, so its failure has another cause.
        guard room < bytesMin else { return nil }
        let size = await withTaskExecutorPreference(threads) { TreeSize.bytes(below: folder) }
        return hasTaken(size) ? DiskSpaceExceeded(byteCount: size, left: room) : nil
    }

    /// Returns whether one step wrote as much as all running steps may write together. Otherwise something else filled
    /// the disk.
    private func hasTaken(_ byteCount: Int64) -> Bool { byteCount >= floor }

    /// Runs a step that writes to `folder`; throws why it was ended, if it was for the room that it took.
    func watching<Outcome: Sendable>(
        _ folder: String, _ step: @escaping @Sendable () async throws -> Outcome
    ) async throws -> Outcome {
        let (reasons, sender) = AsyncStream.makeStream(of: (any Error).self, bufferingPolicy: .bufferingNewest(1))
        let number = state.withLock { $0.add(Step(folder: folder) { sender.yield($0) }) }
        defer { state.withLock { $0.steps[number] = nil } }
        return try await withThrowingTaskGroup(of: Outcome?.self) { group in
            group.addTask { try await step() }
            group.addTask {
                for await reason in reasons { throw reason }
                return nil
            }
            // The step has ended, whichever is first, when this returns.
            defer { group.cancelAll() }
            guard let first = try await group.next(), let outcome = first else { throw CancellationError() }
            return outcome
        }
    }
}

/// `DiskSpaceExceeded` is the error of a step that used up the disk space itself. Another node may have enough.
struct DiskSpaceExceeded: RetryableFailure, CustomStringConvertible {
    let byteCount: Int64
    let left: Int64

    var description: String {
        "the command used too much of the node's disk space: it wrote \(ReadableNumber.bytes(byteCount)), and only "
            + "\(ReadableNumber.bytes(left)) are left"
    }
}

/// `LowDiskSpace` is the error of a step that was ended on a nearly full disk, without evidence that it filled the disk.
struct LowDiskSpace: RetryableFailure, CustomStringConvertible {
    let description = "the command was killed because the node's disk was nearly full"
}
