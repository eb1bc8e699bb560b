// Leases in Debian's etcd: the stories, two voters at once, and what is said without a quorum.
import Etcd
import EtcdTesting
import Foundation
import Glibc
import HTTPTypes
import Locks
import Synchronization
import TestSupport
import Testing

@testable import LockServer

/// How many have a lock at this moment.
private final class Holders: Sendable {
    private let count = Mutex(0)

    func enter() -> Int {
        count.withLock { count in
            count += 1
            return count
        }
    }

    func leave() { count.withLock { $0 -= 1 } }
}

@Suite(
    .tags(.io), .enabled(if: RealCluster.isExpected, Comment(rawValue: RealCluster.missing)), .timeLimit(.minutes(5)))
struct `Leases of a mesh` {
    private static let prefix = "weft/"

    private static func lock(_ number: Int, of client: String = "fleet") throws -> LockID {
        let digits = String(number, radix: 16)
        return try LockID(client: client, name: "shop." + String(repeating: "0", count: 56 - digits.count) + digits)
    }

    private static func wish(from address: String) throws -> LockWish {
        var wish = try LockWish()
        wish.address = address
        return wish
    }

    private static func withLeases(
        quota: Int64 = 4 << 30, _ body: @escaping @Sendable (MeshLeases, EtcdClient, RealCluster) async throws -> Void
    ) async throws {
        try await RealCluster.run { cluster in
            var timeouts = EtcdTimeouts()
            timeouts.call = MeshLeases.callTime
            let client = try cluster.client(timeouts: timeouts)
            do {
                try await body(leases(client, quota), client, cluster)
                try await client.shutdown()
            } catch {
                try? await client.shutdown()
                throw error
            }
        }
    }

    private static func leases(
        _ client: EtcdClient, _ quota: Int64 = 4 << 30, heldMemory: Duration = .seconds(3_600)
    ) -> MeshLeases {
        MeshLeases(
            client, prefix: prefix, quota: quota, newID: { UUID().uuidString }, heldMemory: heldMemory, log: { _ in })
    }

    /// As when its holder does not renew it: the lease goes, and its key with it.
    private static func runOut(_ lock: LockID, _ client: EtcdClient) async throws {
        let found = try await client.get(Get(LockKeys(lock, prefix: prefix).all))
        for pair in found.pairs where String(decoding: pair.key, as: UTF8.self).hasSuffix("/lease") {
            #expect(try await client.revokeLease(pair.lease))
        }
    }

    @Test func `are as it is told`() async throws {
        try await Self.withLeases { leases, client, _ in
            for (number, story) in LockStory.all.enumerated() {
                let scene = LockStory.Scene(leases: leases, lock: try Self.lock(number)) { lock in
                    try await Self.runOut(lock, client)
                }
                try await story.tell(scene)
            }
        }
    }

    @Test(.tags(.slow)) func `are one person's at a time, whichever voter is asked`() async throws {
        try await Self.withLeases { _, client, _ in
            let voters = (0..<3).map { _ in Self.leases(client) }
            let holders = Holders()
            try await withThrowingTaskGroup(of: Void.self) { group in
                for number in 0..<24 {
                    group.addTask {
                        let (leases, lock) = (voters[number % 3], try Self.lock(0))
                        while true {
                            do {
                                let handle = try await leases.acquire(lock, LockWish())
                                #expect(holders.enter() == 1)
                                try await leases.renew(lock, uuid: handle.uuid)
                                holders.leave()
                                return try await leases.release(lock, uuid: handle.uuid)
                            } catch LockRefusal.shouldWait, is TransientKeeperError {
                                try await Task.sleep(for: .milliseconds(20))
                            }
                        }
                    }
                }
                try await group.waitForAll()
            }
        }
    }

    @Test(.tags(.slow)) func `wait for a quorum, and lose nothing meanwhile`() async throws {
        try await Self.withLeases { leases, _, cluster in
            let (held, released) = (try Self.lock(1), try Self.lock(2))
            let first = try await leases.acquire(held, LockWish())
            let second = try await leases.acquire(released, LockWish())
            cluster.send(SIGSTOP, to: 0)
            await #expect(throws: TransientKeeperError.self) { try await leases.acquire(try Self.lock(3), LockWish()) }
            let fault = await #expect(throws: LockFault.self) { try await leases.renew(held, uuid: first.uuid) }
            #expect(fault?.status == .serviceUnavailable)
            try await leases.release(released, uuid: second.uuid)
            cluster.send(SIGCONT, to: 0)
            try await cluster.waitUntilReady()
            try await leases.renew(held, uuid: first.uuid)
            await #expect(throws: LockRefusal.shouldWait) { try await leases.acquire(held, LockWish()) }
            try await Self.making(up: leases) {
                // The release is made up for: long before the lease would run out, or after it.
                try await waitUntil("the released lock is free", interval: .milliseconds(100)) {
                    (try? await leases.acquire(released, LockWish())) != nil
                }
            }
        }
    }

    private static func making(up leases: MeshLeases, _ body: @escaping @Sendable () async throws -> Void) async throws
    {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { await leases.run() }
            try await body()
            group.cancelAll()
        }
    }

    @Test(.tags(.slow)) func `are known for longer than what etcd remembers at once`() async throws {
        try await Self.withLeases { _, client, _ in
            // etcd keeps it for twice as long, 10 s: as long as the lock's own lease, and not as long as it is held here.
            let leases = Self.leases(client, heldMemory: .seconds(5))
            let lock = try Self.lock(1)
            let handle = try await leases.acquire(lock, LockWish())
            for _ in 0..<13 {
                try await Task.sleep(for: .seconds(1))
                try await leases.renew(lock, uuid: handle.uuid)
            }
            try await Self.runOut(lock, client)
            try await leases.renew(lock, uuid: handle.uuid)
        }
    }

    @Test func `take a twentieth of the quota at most`() async throws {
        // Room for 5 keys: a lock that is held has two.
        try await Self.withLeases(quota: 5 * 20 * 1_024) { leases, _, _ in
            _ = try await leases.acquire(try Self.lock(1), LockWish())
            // One fleet leaves room for others.
            let fault = await #expect(throws: LockFault.self) {
                try await leases.acquire(try Self.lock(2), LockWish())
            }
            #expect(fault?.status == .serviceUnavailable)
            _ = try await leases.acquire(try Self.lock(1, of: "second"), LockWish())
            _ = try await leases.acquire(try Self.lock(1, of: "third"), LockWish())
            await #expect(throws: LockFault.self) { try await leases.acquire(try Self.lock(1, of: "last"), LockWish()) }
        }
    }

    @Test func `are waited for in a database that is full, which is said once`() async throws {
        try await RealCluster.run(change: { $0.quotaBytes = 1 << 20 }) { cluster in
            let client = try cluster.client()
            let filling = await #expect(throws: EtcdError.self) { try await client.fill() }
            #expect(filling?.isFull == true)
            let said = Mutex<[String]>([])
            let leases = MeshLeases(client, prefix: Self.prefix, quota: 4 << 30, newID: { UUID().uuidString }) { line in
                said.withLock { $0.append(line) }
            }
            for _ in 0..<3 {
                await #expect(throws: TransientKeeperError.self) {
                    try await leases.acquire(try Self.lock(1), LockWish())
                }
            }
            let lines = said.withLock { $0 }
            #expect(lines.count == 1 && lines[0].contains("space exceeded"), "\(lines)")
            try await client.shutdown()
        }
    }

    @Test func `leave room for others, however many one host gives back`() async throws {
        // Room for 60 keys: a host may have given back twelve locks.
        try await Self.withLeases(quota: 60 * 20 * 1_024) { leases, _, _ in
            let wish = try Self.wish(from: "10.0.0.1")
            for number in 0..<12 {
                let lock = try Self.lock(1, of: "invented-\(number)")
                try await leases.release(lock, uuid: try await leases.acquire(lock, wish).uuid)
            }
            await #expect(throws: LockFault.self) { try await leases.acquire(try Self.lock(2), wish) }
            _ = try await leases.acquire(try Self.lock(2), try Self.wish(from: "10.0.0.2"))
        }
    }

    @Test func `leave room for others, whatever fleets one host invents`() async throws {
        // Room for 60 keys: a host may have three locks that it does not give back.
        try await Self.withLeases(quota: 60 * 20 * 1_024) { leases, client, _ in
            let (wish, other) = (try Self.wish(from: "10.0.0.1"), try Self.wish(from: "10.0.0.2"))
            // Those that are given back don't count as such.
            for number in 0..<6 {
                let lock = try Self.lock(number)
                try await leases.release(lock, uuid: try await leases.acquire(lock, wish).uuid)
            }
            for number in 0..<3 { _ = try await leases.acquire(try Self.lock(9, of: "invented-\(number)"), wish) }
            // Those whose lease runs out do.
            try await Self.runOut(try Self.lock(9, of: "invented-0"), client)
            for lock in [try Self.lock(9, of: "invented-3"), try Self.lock(0)] {
                let fault = await #expect(throws: LockFault.self) { try await leases.acquire(lock, wish) }
                #expect(fault?.status == .serviceUnavailable)
                _ = try await leases.acquire(lock, other)
            }
        }
    }
}
