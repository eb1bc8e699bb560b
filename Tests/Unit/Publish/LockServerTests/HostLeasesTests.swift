// Leases in the memory of one host: the stories, restarts, torn lines, bounds.
import Foundation
import Locks
import Synchronization
import SystemPackage
import TestSupport
import Testing

@testable import LockServer

/// Time goes on when the test says so.
private final class SteppedClock: Sendable {
    private let time = Mutex(SuspendingClock.now)

    @Sendable func now() -> SuspendingClock.Instant { time.withLock { $0 } }
    func pass(_ duration: Duration) { time.withLock { $0 += duration } }
}

@Suite(.tags(.io)) struct `Leases of one host` {
    private let clock = SteppedClock()

    private static func withFolder<Value>(_ body: (FilePath) async throws -> Value) async throws -> Value {
        let folder = FileManager.default.temporaryDirectory.appending(path: "weft-locks-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        return try await body(FilePath(folder.path))
    }

    private func leases(in folder: FilePath, _ limits: HostLeases.Limits = .init()) throws -> HostLeases {
        try HostLeases(
            folder: folder, limits: limits, newID: { UUID().uuidString }, now: clock.now,
            log: { Issue.record("\($0)") })
    }

    private func lock(_ number: Int = 0, of client: String = "fleet") throws -> LockID {
        let digits = String(number, radix: 16)
        return try LockID(client: client, name: "shop." + String(repeating: "0", count: 56 - digits.count) + digits)
    }

    @Test(arguments: LockStory.all) func `are as it is told`(story: LockStory) async throws {
        try await Self.withFolder { folder in
            let scene = LockStory.Scene(leases: try leases(in: folder), lock: try lock()) { [clock] _ in
                clock.pass(HostLock.leaseTime)
            }
            try await story.tell(scene)
        }
    }

    @Test func `run out when nobody renews them`() async throws {
        try await Self.withFolder { folder in
            let (leases, lock) = (try leases(in: folder), try lock())
            let first = try await leases.acquire(lock, LockWish())
            clock.pass(.seconds(9))
            try await leases.renew(lock, uuid: first.uuid)
            clock.pass(.seconds(9))
            await #expect(throws: LockRefusal.shouldWait) { try await leases.acquire(lock, LockWish()) }
            clock.pass(.seconds(1))
            #expect(try await leases.acquire(lock, LockWish()).uuid != first.uuid)
        }
    }

    /// `again` has a journal of its own descriptor: the first one's owner must be gone.
    @Test func `are there after a restart`() async throws {
        try await Self.withFolder { folder in
            var uuids: [String] = []
            do {
                let leases = try leases(in: folder)
                for number in 0..<3 { uuids.append(try await leases.acquire(try lock(number), LockWish()).uuid) }
                try await leases.release(try lock(2), uuid: uuids[2])
                #expect(throws: LockError.self) { try self.leases(in: folder) }
            }
            // The last line was cut off in the middle.
            let path = folder.appending("leases").string
            let torn = try #require(FileHandle(forWritingAtPath: path))
            try torn.seekToEnd()
            try torn.write(contentsOf: Data("fleet \(try lock(1).name) thief 1 al".utf8))
            try torn.close()
            clock.pass(.seconds(3_600))
            let again = try leases(in: folder)
            #expect(again.count == 3)
            await #expect(throws: LockRefusal.shouldWait) { try await again.acquire(try lock(0), LockWish()) }
            try await again.renew(try lock(1), uuid: uuids[1])
            #expect(try await again.acquire(try lock(2), LockWish()).uuid != uuids[2])
            clock.pass(HostLock.leaseTime)
            // Who did not come back is waited for no longer.
            let next = try await again.acquire(try lock(0), LockWish()).uuid
            await #expect(throws: LockRefusal.leasedByOther) { try await again.renew(try lock(0), uuid: uuids[0]) }
            try await again.renew(try lock(0), uuid: next)
        }
    }

    @Test func `have bounds, and room again when locks are forgotten`() async throws {
        try await Self.withFolder { folder in
            var limits = HostLeases.Limits()
            limits.clientsMax = 2
            limits.locksPerClientMax = 3
            limits.locksMax = 4
            let leases = try leases(in: folder, limits)
            var uuids: [String] = []
            for number in 0..<3 { uuids.append(try await leases.acquire(try lock(number), LockWish()).uuid) }
            await #expect(throws: LockFault.self) { try await leases.acquire(try lock(3), LockWish()) }
            _ = try await leases.acquire(try lock(of: "second"), LockWish())
            await #expect(throws: LockFault.self) { try await leases.acquire(try lock(1, of: "second"), LockWish()) }
            await #expect(throws: LockFault.self) { try await leases.acquire(try lock(of: "third"), LockWish()) }
            try await leases.release(try lock(0), uuid: uuids[0])
            clock.pass(.seconds(601))
            _ = try await leases.acquire(try lock(3), LockWish())
            // Who only slept is not forgotten so soon.
            try await leases.renew(try lock(1), uuid: uuids[1])
            // Unless there is no room: who takes locks and leaves them keeps nobody out for long.
            _ = try await leases.acquire(try lock(of: "third"), LockWish())
        }
    }

    @Test(.tags(.slow)) func `leave no journal that grows for ever`() async throws {
        try await Self.withFolder { folder in
            let leases = try leases(in: folder)
            let held = try await leases.acquire(try lock(1), LockWish())
            let path = folder.appending("leases").string
            var most = 0
            // Each lock is taken and released: two lines, one of which says nothing any more.
            for _ in 0..<6_000 {
                let handle = try await leases.acquire(try lock(), LockWish())
                try await leases.release(try lock(), uuid: handle.uuid)
            }
            most = try #require(try FileManager.default.attributesOfItem(atPath: path)[.size] as? Int)
            #expect(most < 6_000 * 120, "\(most) bytes")
            try await leases.renew(try lock(1), uuid: held.uuid)
        }
    }
}
