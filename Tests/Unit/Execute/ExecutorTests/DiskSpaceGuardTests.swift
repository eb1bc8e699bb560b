// Room on a node's disk: which steps are ended when it gets scarce.
import Synchronization
import TestSupport
import Testing

@testable import Executor
@testable import Linux
@testable import Sandbox

@Suite(.tags(.io)) struct `Room on the disk` {
    private static let floor: Int64 = 1_000

    /// What the steps of a test share.
    private final class Disk: Sendable {
        let free = Mutex<Int64>(.max)
        let started = Mutex(0)
        let isOver = Mutex(false)
    }

    /// Steps that wrote so many bytes each: what came of them when `rooms` were seen, one after the other, and `ended` of
    /// them had ended.
    /// - Parameter clean: what a cleaning of the store does, and whether there is one.
    private func outcomes(
        _ sizes: [Int], rooms: [Int64], ended: Int, floor: Int64 = Self.floor,
        clean: @escaping @Sendable (Disk) -> Bool = { _ in true }
    ) async throws -> [String] {
        let (scratch, disk) = (try Scratch(), Disk())
        defer { withExtendedLifetime(scratch) {} }
        let folders = sizes.indices.map { "\(scratch.path)/\($0)" }
        for (folder, size) in zip(folders, sizes) {
            try Kernel.ensureDirectory(folder)
            try Kernel.writeFile(
                try FileName(folder + "/file"), [UInt8](repeating: 1, count: size), mode: 0o600)
        }
        let keeper = DiskSpaceGuard(
            floor: floor, threads: BlockingThreads(count: 1), free: { disk.free.withLock { $0 } },
            clean: { clean(disk) })
        return try await withThrowingTaskGroup(of: (Int, String).self) { group in
            for (number, folder) in folders.enumerated() {
                group.addTask { (number, await Self.outcome(of: folder, keeper, disk)) }
            }
            try await waitUntil("all steps have started") { disk.started.withLock { $0 } == sizes.count }
            for room in rooms {
                disk.free.withLock { $0 = room }
                await keeper.makeRoom()
                await keeper.look()
            }
            var found = [String](repeating: "", count: sizes.count)
            for _ in 0..<ended {
                if let (number, outcome) = try await group.next() { found[number] = outcome }
            }
            disk.isOver.withLock { $0 = true }
            while let (number, outcome) = try await group.next() { found[number] = outcome }
            return found
        }
    }

    private static func outcome(of folder: String, _ keeper: DiskSpaceGuard, _ disk: Disk) async -> String {
        do {
            return try await keeper.watching(folder) {
                disk.started.withLock { $0 += 1 }
                try await waitUntil("the test lets the step end") { disk.isOver.withLock { $0 } }
                return "done"
            }
        } catch { return "\(type(of: error))" }
    }

    @Test(.timeLimit(.minutes(1))) func `is made by the end of who wrote most`() async throws {
        let sizes = [100_000, 300_000, 200_000]
        #expect(try await outcomes(sizes, rooms: [Self.floor], ended: 0) == ["done", "done", "done"])
        #expect(
            try await outcomes(sizes, rooms: [Self.floor, 900], ended: 1) == ["done", "DiskSpaceExceeded", "done"])
        // While it grows again the others stay.
        #expect(try await outcomes(sizes, rooms: [900, 901], ended: 1) == ["done", "DiskSpaceExceeded", "done"])
    }

    @Test(.timeLimit(.minutes(1))) func `is looked for in the store before a step is ended`() async throws {
        let found = try await outcomes([300_000, 0], rooms: [900], ended: 0) { disk in
            disk.free.withLock { $0 = Self.floor }
            return true
        }
        #expect(found == ["done", "done"])
        // Somebody else is still cleaning.
        let waited = try await outcomes([300_000, 0], rooms: [900], ended: 0) { _ in false }
        #expect(waited == ["done", "done"])
        let hurried = try await outcomes([300_000, 0], rooms: [499], ended: 2) { _ in false }
        #expect(hurried == ["DiskSpaceExceeded", "LowDiskSpace"])
    }

    @Test(.timeLimit(.minutes(1))) func `is made by the end of all when hardly any is left`() async throws {
        let found = try await outcomes([100_000, 300_000, 200_000], rooms: [499], ended: 3)
        #expect(found == ["LowDiskSpace", "DiskSpaceExceeded", "LowDiskSpace"])
    }

    @Test(.timeLimit(.minutes(1))) func `is not had from who wrote nothing`() async throws {
        #expect(try await outcomes([0, 0], rooms: [501], ended: 0) == ["done", "done"])
        #expect(try await outcomes([0, 0], rooms: [499], ended: 2) == ["LowDiskSpace", "LowDiskSpace"])
        // It would be enough for now, and the disk is full of something else.
        #expect(try await outcomes([100_000, 0], rooms: [999_000], ended: 0, floor: 1_000_000) == ["done", "done"])
    }

    @Test func `was taken by who failed with it`() async throws {
        let scratch = try Scratch()
        defer { withExtendedLifetime(scratch) {} }
        try Kernel.writeFile(
            try FileName(scratch.path + "/file"), [UInt8](repeating: 1, count: 100_000), mode: 0o600)
        let cases = [(1_000, 1_000, false), (1_000, 500, false), (1_000, 0, true), (1_000_000, 0, false)]
        for (floor, free, isGuilty) in cases {
            let keeper = DiskSpaceGuard(
                floor: Int64(floor), threads: BlockingThreads(count: 1), free: { Int64(free) }, clean: { true })
            let fault = await keeper.fault(of: scratch.path)
            #expect((fault != nil) == isGuilty, "\(free) of \(floor)")
        }
    }
}
