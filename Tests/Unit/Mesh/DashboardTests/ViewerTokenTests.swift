// Which tokens a node accepts.
import BuildRecords
import Dashboard
import PKI
import RPC
import Testing

@Suite struct `A viewer token` {
    private static let now: Int64 = 1_800_000_000
    private let authority: MeshAuthority
    private let key = NodeKey()

    init() throws { authority = try MeshAuthority.create(name: "test", now: Self.now) }

    private func token(_ role: PeerRole = .client, seconds: Int64 = 60, signer: NodeKey? = nil) throws -> String {
        let subject = try CertificateSubject(name: "ci", role: role, classes: ["team"])
        let certificate = try authority.issue(subject, to: key.publicKey, seconds: 3_600, now: Self.now)
        return try ViewerToken.sign(certificate.der, with: signer ?? key, until: Self.now + seconds)
    }

    private func verify(_ token: String, after seconds: Int64 = 0, revocation: String? = nil) async throws
        -> PeerIdentity
    {
        try await ViewerToken.verify(token, authority: authority.certificate, now: Self.now + seconds) { _ in revocation
        }
    }

    @Test func `names a client, also if a node's key signed it`() async throws {
        for (role, name) in [(PeerRole.client, "ci"), (.node, ".ci")] {
            let viewer = try await verify(token(role), after: 60)
            var expected = PeerIdentity(name: name, role: .client, classes: ["team"])
            expected.actor = viewer.actor
            #expect(viewer == expected && !viewer.actor.isEmpty)
        }
    }

    @Test func `ends with its time, its certificate, or a revocation`() async {
        await #expect(throws: RecordDenial.self) { try await verify(token(), after: 61) }
        await #expect(throws: RecordDenial.self) { try await verify(token(seconds: 9_000), after: 4_000) }
        await #expect(throws: RecordDenial.self) { try await verify(token(), revocation: "revoked") }
    }

    @Test func `is refused with another key, CA or time`() async throws {
        var parts = try token().split(separator: ".")
        parts[1] += "0"
        for forged in [
            try token(signer: NodeKey()), try Self().token(), parts.joined(separator: "."), "", "weft-view1.1..",
        ] {
            await #expect(throws: RecordDenial.self) { try await verify(forged) }
        }
    }
}
