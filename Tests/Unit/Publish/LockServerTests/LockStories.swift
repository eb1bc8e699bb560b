// What holds of leases, whoever keeps them: told once, and tried with each keeper.
import Locks
import Testing

@testable import LockServer

struct LockStory: CustomTestStringConvertible, Sendable {
    /// A keeper, and a way to have a lock's lease run out.
    struct Scene: Sendable {
        let leases: any LeaseKeeper
        let lock: LockID
        let runOut: @Sendable (LockID) async throws -> Void

        func take(shared: Bool = false, as acquirer: String = "") async throws -> String? {
            do {
                let wish = try LockWish(isShared: shared, acquirer: acquirer)
                let handle = try await leases.acquire(lock, wish)
                #expect(handle.lockName == lock.name)
                return handle.uuid
            } catch LockRefusal.shouldWait { return nil }
        }

        func renew(_ uuid: String) async throws { try await leases.renew(lock, uuid: uuid) }
        func release(_ uuid: String) async throws { try await leases.release(lock, uuid: uuid) }
    }

    let testDescription: String
    let tell: @Sendable (Scene) async throws -> Void

    init(_ title: String, _ tell: @escaping @Sendable (Scene) async throws -> Void) {
        testDescription = title
        self.tell = tell
    }

    static let all = [
        LockStory("one holds it") { scene in
            let first = try #require(try await scene.take())
            #expect(try await scene.take() == nil)
            try await scene.renew(first)
            #expect(try await scene.take() == nil)
            try await scene.release(first)
            // The renewal was under way meanwhile: its sender is not frightened, and the lock stays free.
            try await scene.renew(first)
            try await scene.release(first)
            let second = try #require(try await scene.take())
            #expect(second != first)
            await #expect(throws: LockRefusal.leasedByOther) { try await scene.renew(first) }
            try await scene.release(first)
            #expect(try await scene.take() == nil)
            try await scene.renew(second)
        },
        LockStory("who slept goes on when nobody came") { scene in
            let first = try #require(try await scene.take())
            try await scene.runOut(scene.lock)
            try await scene.renew(first)
            #expect(try await scene.take() == nil)
            try await scene.release(first)
            #expect(try await scene.take() != nil)
        },
        LockStory("who slept while another came and went has lost it") { scene in
            let first = try #require(try await scene.take())
            try await scene.runOut(scene.lock)
            let second = try #require(try await scene.take())
            try await scene.release(second)
            await #expect(throws: LockRefusal.leasedByOther) { try await scene.renew(first) }
            try await scene.release(first)
            let third = try #require(try await scene.take())
            try await scene.renew(third)
        },
        LockStory("what ran out and was released is not held again") { scene in
            let first = try #require(try await scene.take())
            try await scene.runOut(scene.lock)
            try await scene.release(first)
            try await scene.renew(first)
            #expect(try await scene.take() != nil)
        },
        LockStory("sharers hold it together") { scene in
            let first = try #require(try await scene.take(shared: true))
            #expect(try await scene.take(shared: true) == first)
            #expect(try await scene.take() == nil)
            try await scene.release(first)
            #expect(try await scene.take() == nil)
            try await scene.renew(first)
            try await scene.release(first)
            let alone = try #require(try await scene.take())
            #expect(try await scene.take(shared: true) == nil)
            try await scene.renew(alone)
        },
        LockStory("who waits for longest is next") { scene in
            let first = try #require(try await scene.take())
            #expect(try await scene.take(as: "b") == nil)
            #expect(try await scene.take(as: "a") == nil)
            try await scene.release(first)
            #expect(try await scene.take(as: "a") == nil)
            #expect(try await scene.take() == nil)
            let second = try #require(try await scene.take(as: "b"))
            try await scene.release(second)
            #expect(try await scene.take(as: "a") != nil)
        },
        LockStory("nobody has what was never taken") { scene in
            await #expect(throws: LockRefusal.notLeased) { try await scene.renew("stranger") }
            try await scene.release("stranger")
            #expect(try await scene.take() != nil)
            let elsewhere = Scene(
                leases: scene.leases, lock: try LockID(client: "other-fleet", name: scene.lock.name),
                runOut: scene.runOut)
            #expect(try await elsewhere.take() != nil)
        },
    ]
}
