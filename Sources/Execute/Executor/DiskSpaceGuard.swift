// Keeps room on a node's disk while steps of strangers run: where cleaning the store is not enough, they are ended.
package import Linux
import Reports
import Sandbox
import Stages
import Synchronization

/// Control groups hold memory, and nothing holds what a step writes. On the same disk may lie the records of the mesh.
package final class DiskSpaceGuard: Sendable {
    private struct Step: Sendable {
        /// What it changes lies there.
        let folder: String
        let end: @Sendable (any Error) -> Void
    }

    private struct State {
        var steps: [Int: Step] = [:]
        var numbers = 0
        /// When it was last looked at.
        var room = Int64.max
        /// The store was cleaned, and the room is scarce all the same.
        var isCleaned = false

        mutating func add(_ step: Step) -> Int {
            numbers += 1
            steps[numbers] = step
            return numbers
        }
    }

    /// Between two looks.
    private static let interval = Duration.seconds(1)

    private let floor: Int64
    private let threads: BlockingThreads
    private let free: @Sendable () -> Int64
    private let clean: @Sendable () async -> Bool
    private let state = Mutex(State())

    /// - Parameters:
    ///   - floor: bytes; with less room the store is cleaned, and if there is too little then, the step that took it is
    ///     ended. With less than half of it all are, without a wait.
    ///   - free: bytes that the disk has left.
    ///   - clean: waits for eviction; false while that may still free more.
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

    /// Looks again and again until it is cancelled.
    package func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { while (try? await Task.sleep(for: Self.interval)) != nil { await self.look() } }
            // Apart: it takes its time, and steps write meanwhile.
            group.addTask { while (try? await Task.sleep(for: Self.interval)) != nil { await self.makeRoom() } }
        }
    }

    /// Has the store cleaned when the room is scarce. Where that gave too little it is not done again before there was
    /// room: eviction goes on by itself.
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
        // What an ended step wrote takes its time to go: nobody else is ended for it.
        guard room < floor, room < bytesMin || (isCleaned && !isGrowing) else { return }
        let sizes = await withTaskExecutorPreference(threads) {
            steps.mapValues { TreeSize.bytes(below: $0.folder) }
        }
        guard let greatest = sizes.max(by: { $0.value < $1.value }) else { return }
        let isGuilty = hasTaken(greatest.value)
        if isGuilty { steps[greatest.key]?.end(DiskSpaceExceeded(byteCount: greatest.value, left: room)) }
        // Caches, and files that were removed while they are open, are in no size.
        guard room < bytesMin else { return }
        for (number, step) in steps where !isGuilty || number != greatest.key { step.end(LowDiskSpace()) }
    }

    /// Why a step that failed did so, if it had filled the disk before anybody looked.
    func fault(of folder: String) async -> DiskSpaceExceeded? {
        let room = free()
        // With more it has not met a full disk: its failure is its own.
        guard room < bytesMin else { return nil }
        let size = await withTaskExecutorPreference(threads) { TreeSize.bytes(below: folder) }
        return hasTaken(size) ? DiskSpaceExceeded(byteCount: size, left: room) : nil
    }

    /// Whether a step wrote as much as all that run may together: with less, the disk is full of something else.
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

/// Elsewhere there may be room for as much.
struct DiskSpaceExceeded: RetryableFailure, CustomStringConvertible {
    let byteCount: Int64
    let left: Int64

    var description: String {
        "the command used too much of the node's disk space: it wrote \(ReadableNumber.bytes(byteCount)), and only "
            + "\(ReadableNumber.bytes(left)) are left"
    }
}

/// Not the command's fault, as far as one knows.
struct LowDiskSpace: RetryableFailure, CustomStringConvertible {
    let description = "the command was killed because the node's disk was nearly full"
}
