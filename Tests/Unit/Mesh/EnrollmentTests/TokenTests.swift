// Join tokens: their text, and when one is accepted.
import CommandSupport
import Foundation
import Testing
import Transport

@testable import Enrollment

@Suite struct `A join token` {
    private static let fingerprint = String(repeating: "ab", count: 32)
    private static let grant = JoinGrant(role: .client, buildClass: "ci")

    private let token = JoinToken(role: .client, fingerprint: fingerprint)
    private var state = EnrollmentState()

    init() throws { try state.add(token, Self.grant, uses: 2, seconds: 60, now: 1_000) }

    private func rejection(of token: JoinToken, at now: Int64 = 1_000) -> Refusals.Reason? {
        do {
            _ = try state.check(token, now: now)
            return nil
        } catch { return error.reason }
    }

    @Test func `is read back from its text`() throws {
        let read = try JoinToken(token.text)
        #expect(read.role == .client && read.fingerprint == Self.fingerprint)
        #expect(try state.check(read, now: 1_000).grant == Self.grant)
    }

    @Test func `is malformed when it is cut or extended, and is not shown then`() {
        let texts = (0..<token.text.count).map { String(token.text.prefix($0)) } + [token.text + "0", token.text + "-"]
        for text in texts {
            let error = #expect(throws: UsageError.self) { try JoinToken(text) }
            #expect(error?.description.contains(Self.fingerprint) == false)
        }
    }

    @Test func `is unknown with another secret or role`() throws {
        #expect(rejection(of: JoinToken(role: .client, fingerprint: Self.fingerprint)) == .tokenUnknown)
        #expect(rejection(of: try JoinToken(token.text.replacing("client", with: "voter"))) == .tokenUnknown)
    }

    @Test func `expires after its last second`() {
        #expect(rejection(of: token, at: 1_060) == nil)
        #expect(rejection(of: token, at: 1_061) == .tokenExpired)
    }

    @Test mutating func `is used up after its uses`() throws {
        for name in ["ann", "bob"] { state.use(try state.check(token, now: 1_000), name: name, address: nil) }
        #expect(rejection(of: token) == .tokenUsedUp)
        #expect(state.growth.candidates == [])
    }

    @Test mutating func `is unknown once it is revoked`() {
        let id = state.tokens[0].id
        let results = [state.revoke("0"), state.revoke(id), state.revoke(id)]
        #expect(results == [false, true, false])
        #expect(rejection(of: token) == .tokenUnknown)
    }

    @Test mutating func `makes a candidate only of a voter`() throws {
        for (name, role) in [("b", JoinRole.voter), ("c", .node), ("d", .voter), ("d", .node)] {
            let token = JoinToken(role: role, fingerprint: Self.fingerprint)
            try state.add(token, JoinGrant(role: role, buildClass: "ci"), uses: 1, seconds: 60, now: 1_000)
            state.use(try state.check(token, now: 1_000), name: name, address: "\(name):5090")
        }
        #expect(state.growth.candidates == ["b"])
        #expect(state.seeds == ["b:5090", "c:5090", "d:5090"])
    }

    @Test mutating func `is refused beyond the limit, until others expire`() throws {
        func add(at now: Int64) throws {
            try state.add(
                JoinToken(role: .client, fingerprint: Self.fingerprint), Self.grant, uses: 1, seconds: 60, now: now)
        }
        for _ in 1..<EnrollmentState.tokensMax { try add(at: 1_000) }
        #expect(throws: UsageError.self) { try add(at: 1_060) }
        try add(at: 1_061)
        #expect(state.tokens.count == 1)
    }

    @Test func `is stored without its secret`() throws {
        let text = String(decoding: try JSONEncoder().encode(state), as: UTF8.self)
        #expect(text.contains(token.hash) && !text.contains(token.text.suffix(32)))
    }

    @Test func `is read from a file of version 1`() throws {
        let text = """
            {"version":1,"seeds":["b:5090"],"growth":{"candidates":["b"],"target":3},"tokens":[{"hash":"\(token.hash)",
            "expires":1060,"usesLeft":1,"grant":{"role":"client","buildClass":"ci","name":"ci","certificateDays":90}}]}
            """
        let read = try JSONDecoder().decode(EnrollmentState.self, from: Data(text.utf8))
        #expect(read.growth == VoterGrowth(candidates: ["b"], target: 3))
        let expected = JoinGrant(role: .client, buildClass: "ci", name: "ci", certificateDays: 90)
        #expect(try read.check(token, now: 1_000).grant == expected)
    }
}
