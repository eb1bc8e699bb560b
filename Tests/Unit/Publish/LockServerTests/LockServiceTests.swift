// The API's answers to the byte: werf compares their texts.
import Foundation
import HTTPMessages
import HTTPTypes
import Locks
import Testing

@testable import LockServer

@Suite struct `An answer of the lock API` {
    /// Says the same to everybody.
    private struct Keeper: LeaseKeeper {
        var refusal: (any Error)?

        func acquire(_ lock: LockID, _ wish: LockWish) async throws -> LockHandle {
            if let refusal { throw refusal }
            return LockHandle(uuid: "u", lockName: lock.name)
        }
        func renew(_ lock: LockID, uuid: String) async throws { if let refusal { throw refusal } }
        func release(_ lock: LockID, uuid: String) async throws {}
    }

    private static func ask(
        _ verb: String, _ body: String, refusal: (any Error)? = nil
    ) async -> (status: Int, text: String) {
        await ask(verb, body, Keeper(refusal: refusal))
    }

    private static func ask(
        _ verb: String, _ body: String, _ keeper: any LeaseKeeper
    ) async -> (status: Int, text: String) {
        let service = LockService(keeper, newID: { "new" })
        let request = ServedRequest(
            head: HTTPRequest(method: .post, scheme: "http", authority: nil, path: verb), body: Body(Array(body.utf8)),
            caller: Caller(address: "10.0.0.1:1", certificate: nil))
        let response = await service.answer(request)
        guard case .bytes(let bytes) = response.body else { return (response.head.status.code, "") }
        return (response.head.status.code, String(decoding: bytes, as: UTF8.self))
    }

    private static let lock = "shop." + String(repeating: "a", count: 56)
    private static let acquire = #"{"lockName":"\#(lock)","opts":{"shared":false,"acquirerId":""}}"#
    private static let handle = #"{"lockHandle":{"uuid":"u","lockName":"\#(lock)"}}"#

    @Test func `to who gets his way`() async {
        #expect(
            await Self.ask("/c/locker/acquire", Self.acquire)
                == (200, #"{"err":"","lockHandle":{"lockName":"\#(Self.lock)","uuid":"u"}}"#))
        #expect(await Self.ask("/c/locker/renew-lease", Self.handle) == (200, #"{"err":""}"#))
        #expect(await Self.ask("/c/locker/release", Self.handle) == (200, #"{"err":""}"#))
        #expect(await Self.ask("/new-client-id", "{}") == (200, #"{"clientID":"new","err":""}"#))
        #expect(await Self.ask("/health", #"{"echo":"x"}"#) == (200, #"{"echo":"x","err":"","status":"OK"}"#))
        #expect(await Self.ask("/", "").text.contains("werf build --synchronization"))
    }

    /// What one host holds is counted by its address.
    private struct AddressKeeper: LeaseKeeper {
        func acquire(_ lock: LockID, _ wish: LockWish) async throws -> LockHandle {
            LockHandle(uuid: wish.address, lockName: lock.name)
        }
        func renew(_ lock: LockID, uuid: String) async throws {}
        func release(_ lock: LockID, uuid: String) async throws {}
    }

    @Test func `is given with the address of who asks, without its port`() async {
        #expect(await Self.ask("/c/locker/acquire", Self.acquire, AddressKeeper()).text.contains(#""10.0.0.1""#))
    }

    @Test func `of a keeper in trouble is one that werf waits at`() async {
        #expect(
            await Self.ask("/c/locker/acquire", Self.acquire, refusal: TransientKeeperError(reason: "no leader"))
                == (200, #"{"err":"should wait","lockHandle":{"lockName":"","uuid":""},"trouble":"no leader"}"#))
    }

    @Test func `to who does not`() async {
        #expect(
            await Self.ask("/c/locker/acquire", Self.acquire, refusal: LockRefusal.shouldWait)
                == (200, #"{"err":"should wait","lockHandle":{"lockName":"","uuid":""}}"#))
        #expect(
            await Self.ask("/c/locker/renew-lease", Self.handle, refusal: LockRefusal.leasedByOther)
                == (200, #"{"err":"lock already leased"}"#))
        #expect(
            await Self.ask("/c/locker/renew-lease", Self.handle, refusal: LockRefusal.notLeased)
                == (200, #"{"err":"no existing lock lease found"}"#))
        let silent = LockFault.unavailable("no quorum")
        #expect(await Self.ask("/c/locker/renew-lease", Self.handle, refusal: silent) == (503, "no quorum\n"))
        #expect(await Self.ask("/c/locker/acquire", "{").status == 400)
        #expect(await Self.ask("/c/locker/acquire", String(repeating: " ", count: 5_000)).status == 413)
    }
}
