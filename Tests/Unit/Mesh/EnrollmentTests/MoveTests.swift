// Which node gets a certificate for a new address, and how its configs change.
import Gossip
import PKI
import Testing
import Transport

@testable import Enrollment
@testable import MeshSetup

@Suite struct `A node with a new address` {
    private static let now: Int64 = 1_800_000_000

    private static func subject(_ name: String, _ hosts: String..., classes: [String] = ["ci"]) throws
        -> CertificateSubject
    {
        try CertificateSubject(name: name, role: .node, classes: classes, addresses: hosts.map { try HostAddress($0) })
    }

    /// `name` has a certificate for 10.0.0.50, and asks from `caller`.
    private func move(
        _ name: String = "gone", to caller: String = "10.0.0.9", as wanted: CertificateSubject? = nil,
        isEnrolled: Bool = true,
        denied: String = "", days: Int64 = 0
    ) throws -> CertificateSubject {
        let rows: [(String, Swim.State, Bool)] = [
            ("first", .alive, true), ("voter", .dead, true), ("running", .alive, false), ("silent", .suspect, false),
            ("gone", .dead, false), ("left", .left, false),
        ]
        let members = try rows.enumerated().map { number, row in
            MoveRule.Member(name: row.0, host: try HostAddress("10.0.0.\(number + 1)"), state: row.1, isVoter: row.2)
        }
        let rule = MoveRule(
            members: members, fixed: ["first", "spare"], denied: try DenyList(denied),
            now: Self.now + days * MeshAuthority.day)
        let old = try MeshAuthority.create(name: "mesh", now: Self.now).issue(
            Self.subject(name, "10.0.0.50"), to: NodeKey().publicKey, seconds: PeerRole.node.lifetime, now: Self.now)
        return try rule.subject(
            wanted ?? Self.subject(name, caller), after: old.peer, isEnrolled: isEnrolled,
            from: HostAddress(caller: caller))
    }

    @Test(arguments: ["gone", "left", "unknown"]) func `keeps its name and classes`(name: String) throws {
        #expect(try move(name) == Self.subject(name, "10.0.0.9"))
    }

    @Test func `is seen at its IPv4 address by a listener on both versions`() throws {
        let wanted = try Self.subject("gone", "10.0.0.9")
        #expect(try move(to: "::ffff:10.0.0.9", as: wanted) == wanted)
    }

    @Test func `changes nothing else, and gets only the address that it asks from`() throws {
        let wishes = try [
            Self.subject("left", "10.0.0.9"), Self.subject("gone", "10.0.0.9", classes: ["release"]),
            Self.subject("gone", "10.0.0.8"),
            Self.subject("gone", "10.0.0.9", "10.0.0.1"), Self.subject("gone", "10.0.0.9", "first"),
        ]
        for wanted in wishes { #expect(throws: JoinRejection.self) { try move(as: wanted) } }
        #expect(throws: JoinRejection.self) { try move(to: "127.0.0.1") }
    }

    @Test(arguments: 1...4) func `waits for an address of a voter or a running node`(number: Int) {
        #expect(#expect(throws: JoinRejection.self) { try move(to: "10.0.0.\(number)") }?.isTransient == true)
    }

    @Test func `may have the address of a node that has left`() throws {
        #expect(try move(to: "10.0.0.6") == Self.subject("gone", "10.0.0.6"))
    }

    @Test(arguments: ["running", "silent"]) func `waits while it runs at its old address`(name: String) {
        #expect(#expect(throws: JoinRejection.self) { try move(name) }?.isTransient == true)
    }

    @Test(arguments: ["first", "voter", "spare"]) func `is refused as a voter`(name: String) {
        #expect(#expect(throws: JoinRejection.self) { try move(name) }?.isTransient == false)
    }

    @Test func `needs a valid certificate from a join`() {
        #expect(#expect(throws: JoinRejection.self) { try move(denied: "name gone lost") }?.reason == .denied)
        #expect(#expect(throws: JoinRejection.self) { try move(days: 31) }?.reason == .certificateExpired)
        #expect(#expect(throws: JoinRejection.self) { try move(isEnrolled: false) }?.reason == .role)
    }

    @Test func `has only its own address replaced in a config`() throws {
        func replaced(_ old: String, _ new: String, _ text: String) throws -> String {
            NodeMove.replacing(try HostAddress(old), by: try HostAddress(new), in: text)
        }
        #expect(
            try replaced(
                "10.0.0.2", "10.0.0.100", "é: 10.0.0.2:5090, '10.0.0.2:5080', 110.0.0.2:1, 10.0.0.21:1, 10.0.0.2")
                == "é: 10.0.0.100:5090, '10.0.0.100:5080', 110.0.0.2:1, 10.0.0.21:1, 10.0.0.2")
        #expect(
            try replaced("fd00::2", "fd00::9", "'[fd00::2]:5090' '[fd00::21]:1'") == "'[fd00::9]:5090' '[fd00::21]:1'")
    }
}
