// Paths and bodies as werf sends them, and what is none of the API's.
import HTTPTypes
import Testing

@testable import LockServer

@Suite struct `A request to the lock API` {
    static let digest = String(repeating: "a1", count: 28)
    static let lock = "shop.\(digest)"
    static let client = "7f2a9c1e-0b1d-4c55-9a51-6f1f7d0c9e11"

    private static func call(_ path: String, _ body: String = "") throws -> LockCall {
        try LockCall(path: path[...], body: Array(body.utf8))
    }

    /// The address may have a slash at its end.
    @Test(arguments: ["", "/", "//"]) func `is known after any number of slashes`(start: String) throws {
        let lock = try LockID(client: Self.client, name: Self.lock)
        let acquire = #"{"lockName":"\#(Self.lock)","opts":{"shared":false,"acquirerId":""}}"#
        #expect(try Self.call("\(start)/\(Self.client)/locker/acquire", acquire) == .acquire(lock, LockWish()))
        let handle = #"{"lockHandle":{"uuid":"u","lockName":"\#(Self.lock)"}}"#
        #expect(try Self.call("\(start)/\(Self.client)/locker/renew-lease", handle) == .renew(lock, uuid: "u"))
        #expect(try Self.call("\(start)/\(Self.client)/locker/release", handle) == .release(lock, uuid: "u"))
        #expect(try Self.call("\(start)/new-client-id", "{}") == .newClient)
        #expect(try Self.call("\(start)/health", #"{"echo":"x"}"#) == .health(echo: "x"))
        #expect(try Self.call("\(start)/health") == .health(echo: ""))
        #expect(try Self.call(start) == .page)
    }

    @Test func `says whether a lock is shared, and who asks`() throws {
        let lock = try LockID(client: Self.client, name: Self.lock)
        let path = "/\(Self.client)/locker/acquire"
        #expect(try Self.call(path, #"{"lockName":"\#(Self.lock)","opts":null}"#) == .acquire(lock, LockWish()))
        let shared = #"{"lockName":"\#(Self.lock)","opts":{"shared":true,"acquirerId":"me"},"more":[1]}"#
        #expect(try Self.call(path, shared) == .acquire(lock, LockWish(isShared: true, acquirer: "me")))
    }

    static let refused: [(path: String, body: String, status: HTTPResponse.Status)] = [
        ("/c/locker/acquire", "", .badRequest), ("/c/locker/acquire", "{", .badRequest),
        ("/c/locker/acquire", "{}", .badRequest), ("/c/locker/release", "[]", .badRequest),
        ("/locker/acquire", "{}", .badRequest), ("//locker/acquire", "{}", .badRequest),
        ("/c/locker/steal", "{}", .notFound), ("/c/locker", "{}", .notFound), ("/a/b/c/d", "", .notFound),
        ("/health", "x", .badRequest),
    ]

    @Test(arguments: refused)
    func `is refused by its path or body`(path: String, body: String, status: HTTPResponse.Status) {
        let fault = #expect(throws: LockFault.self) { try Self.call(path, body) }
        #expect(fault?.status == status, "\(path) \(body)")
    }

    @Test(arguments: [
        "", "shop", "shop.", ".\(digest)", "shop.\(digest)0", "shop.\(digest.uppercased())", "a/b.\(digest)",
        "a b.\(digest)", "a\n.\(digest)", String(repeating: "a", count: 200) + "." + digest,
    ])
    func `names a lock of a stage`(name: String) {
        #expect(throws: LockFault.self) { try LockID(client: Self.client, name: name) }
    }

    @Test(arguments: ["", "a b", "a/b", "é", String(repeating: "a", count: 65)])
    func `has a client id that can stand in a key`(client: String) {
        #expect(throws: LockFault.self) { try LockID(client: client, name: Self.lock) }
    }
}
