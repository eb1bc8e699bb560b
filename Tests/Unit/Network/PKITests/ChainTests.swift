// Whether a certificate is believed: signer, time, authority.
import SystemPackage
import Testing

@testable import PKI

@Suite struct `A chain` {
    @Test func `of the mesh is believed while it is valid`() async throws {
        let mesh = try TestMesh(now: testDay)
        let leaf = try mesh.issue("a", .node, days: 30, now: testDay).der
        let root = mesh.authority.certificate
        #expect(try await root.problem(leaf, now: testDay) == nil)
        #expect(try await root.problem(leaf, now: testDay + 30 * 86_400) == nil)
        #expect(try await root.problem(leaf, now: testDay + 30 * 86_400 + 1) == "it has expired")
        #expect(
            try await root.problem(leaf, now: testDay - 301)
                == "its CA certificate is not yet valid; check the clock")
    }

    @Test func `that begins later is not believed yet`() async throws {
        let mesh = try TestMesh(now: testDay)
        let leaf = try mesh.issue("a", .node, now: testDay + 86_400).der
        #expect(
            try await mesh.authority.certificate.problem(leaf, now: testDay)
                == "it is not yet valid; check the clock")
    }

    @Test func `of another authority is not believed, whatever that is called`() async throws {
        let (mesh, other) = (try TestMesh(now: testDay), try TestMesh(now: testDay))
        let leaf = try other.issue("a", .node, now: testDay).der
        #expect(
            try await mesh.authority.certificate.problem(leaf, now: testDay) == "it was not signed by `weft mesh test`")
        let selfSigned = try ForeignCertificate().bytes()
        #expect(
            try await mesh.authority.certificate.problem(selfSigned, now: testDay)
                == "it was not signed by `weft mesh test`")
    }

    @Test func `ends with its authority`() async throws {
        let mesh = try TestMesh(now: testDay)
        let leaf = try mesh.issue("a", .node, now: testDay).der
        #expect(
            try await mesh.authority.certificate.problem(leaf, now: testDay + MeshAuthority.lifetime + 1)
                == "its CA certificate has expired")
    }

    private typealias Standard = ForeignCertificate.Standard

    private func problem(_ change: (_ ca: inout ForeignCertificate, _ leaf: inout ForeignCertificate) -> Void)
        async throws -> String?
    {
        var ca = ForeignCertificate.authority
        var leaf = ForeignCertificate(issuer: ca.subject, signer: ca.key)
        change(&ca, &leaf)
        let root = try AuthorityCertificate(pem: PEMDocument(label: "CERTIFICATE", der: ca.bytes()).text)
        return try await root.problem(leaf.bytes(), now: testDay)
    }

    @Test func `is invalid with a critical extension that path validation does not handle`() async throws {
        #expect(try await problem { _, _ in } == nil)
        let unknown = ForeignCertificate.item([0x2A, 3], [5, 0], isCritical: true)
        #expect(try await problem { ca, _ in ca.other = unknown } == "its chain is not valid")
        let names = Standard.names.der(asn1(0x30, ForeignCertificate.Name.uri("weft:node/a").der), isCritical: true)
        #expect(
            try await problem { _, leaf in
                leaf.names = nil
                leaf.other = names
            } == "its chain is not valid")
    }

    @Test func `is invalid under a CA of version 1, or one that may not sign certificates`() async throws {
        #expect(try await problem { ca, _ in ca.version = [] } == "its chain is not valid")
        #expect(try await problem { ca, _ in ca.keyUsage = [3, 2, 7, 0x80] }?.hasPrefix("its chain is not") == true)
    }

    @Test func `obeys the name constraints of its CA`() async throws {
        func problem(permitting name: ForeignCertificate.Name) async throws -> String? {
            try await self.problem { ca, leaf in
                ca.other = Standard.nameConstraints.der(asn1(0x30, asn1(0xA0, asn1(0x30, name.der))), isCritical: true)
                leaf.names?.append(.dns("a.example.com"))
            }
        }
        #expect(try await problem(permitting: .dns("example.com")) == nil)
        #expect(
            try await problem(permitting: .dns("example.org")) == "its chain is not valid: permitted subtree violation")
        #expect(try await problem(permitting: .email("example.com")) == "its chain is not valid")
    }

    @Test func `can begin at a CA with the longest name`() async throws {
        let mesh = try TestMesh(now: testDay, name: String(repeating: "a", count: MeshName.bytesMax))
        let leaf = try mesh.issue("a", .node, now: testDay).der
        #expect(try await mesh.authority.certificate.problem(leaf, now: testDay) == nil)
    }

    @Test func `does not begin at a node's certificate`() throws {
        let mesh = try TestMesh()
        try mesh.issue("a", .node)
        #expect(throws: AuthorityError.unfit(what: "x", why: "it contains 2 certificates, expected one")) {
            try AuthorityCertificate(pem: try CertificateFiles.read(mesh.folder.appending("a.pem")), what: "x")
        }
        let leaf = try CertificateFiles.read(mesh.folder.appending("a.pem")).split(separator: "-----END")[0]
        #expect(
            throws: AuthorityError.unfit(what: "x", why: "it is not a mesh CA certificate")
        ) {
            try AuthorityCertificate(pem: leaf + "-----END CERTIFICATE-----\n", what: "x")
        }
        #expect(
            throws: AuthorityError.unreadable(what: "x", why: "it contains something other than PEM certificates")
        ) {
            try AuthorityCertificate(pem: try NodeKey().pem(), what: "x")
        }
    }
}
