// Files that weft wrote at 0ea29c2, on `testDay` and with another library: they stay valid, and weft writes the same bytes.
import Digests
import SystemPackage
import Testing

@testable import PKI

@Suite struct `Released encodings` {
    private static let inputs = FilePath(#filePath).removingLastComponent().appending("Inputs")

    private func text(_ name: String) throws -> String { try CertificateFiles.read(Self.inputs.appending(name)) }

    /// `values` has lines of a name and a value.
    private func value(_ name: String) throws -> String {
        let line = try text("values").split(separator: "\n").first { $0.hasPrefix(name + " ") }
        return String(try #require(line).dropFirst(name.count + 1))
    }

    private func bytes(_ name: String) throws -> [UInt8] { try #require(Hexadecimal.bytes(try value(name))) }

    private func certificate(_ name: String) throws -> Certificate {
        try #require(try PEMCertificates.read(text(name), what: name).first)
    }

    private var root: AuthorityCertificate { get throws { try AuthorityCertificate(pem: text("authority.pem")) } }

    @Test(arguments: ["a", "ci"]) func `certificates keep their serial number, fingerprint and chain`(name: String)
        async throws
    {
        let file = try CertificateFile(pem: text("\(name).pem"), what: name)
        #expect(try file.leaf.serial == value("\(name).serial"))
        #expect(try file.leaf.fingerprint == value("\(name).fingerprint"))
        #expect(file.leaf.name == name && file.leaf.classes == ["ci"])
        #expect(file.leaf.notBefore == testDay - 300 && file.leaf.notAfter == testDay + file.leaf.role.lifetime)
        #expect(try file.above == [text("authority.pem")])
        #expect(try root.fingerprint == value("authority.fingerprint"))
        #expect(try await root.problem(file.leafDER, now: testDay) == nil)
    }

    /// Ed25519 is deterministic: with the same serial number, not a bit may differ.
    @Test(arguments: ["a", "ci"]) func `certificates are written with the same bytes`(name: String) throws {
        let (old, ca) = try (certificate("\(name).pem"), root.certificate)
        let subject = try CertifiedPeer(der: old.der).subject
        let new = try Certificate.signed(
            by: NodeKey(pem: text("authority.key")).certificateKey, issuer: ca.subject,
            subject: DistinguishedName(commonName: name), publicKey: old.publicKey, serial: old.serial,
            validity: old.validity,
            extensions: CertificateShape.leaf(
                subject.role, names: SubjectNames.names(of: subject), key: old.publicKey, authority: ca))
        #expect(try new.pem + ca.pem == text("\(name).pem"))
    }

    @Test(arguments: ["authority", "ledger-authority"])
    func `CAs keep their key, and new ones have the same name and extensions`(name: String) throws {
        let (old, key) = try (certificate("\(name).pem"), Key.privateKey(pem: text("\(name).key")))
        #expect(old.publicKey.hasPublicKey(of: key) && old.isSigned(by: old))
        let new = try CertificateShape.authority(named: #require(old.subject.onlyCommonName), key: key, now: testDay)
        #expect(new.subject == old.subject && new.signatureAlgorithm == old.signatureAlgorithm)
        #expect(new.extensions.all == old.extensions.all)
    }

    @Test func `a voter's certificate is valid, and a new one has the same extensions`() throws {
        let (old, ca) = try (certificate("ledger.pem"), certificate("ledger-authority.pem"))
        try old.validatePath(to: ca)
        let addresses = try CertificateFile(pem: text("a.pem"), what: "a").leaf.subject.addresses
        #expect(try CertificateShape.voter(addresses, key: old.publicKey, authority: ca) == old.extensions.all)
    }

    @Test func `a request is granted, and is written with the same bytes`() throws {
        let peer = try CertificateFile(pem: text("a.pem"), what: "a").leaf
        let request = try CertificateRequest(der: bytes("request"))
        let decision = try RenewalRule.decide(
            request, from: peer, proof: bytes("proof"), denied: DenyList(), now: testDay)
        #expect(decision == .grant(peer.subject))
        #expect(try CertificateRequest(peer.subject, key: NodeKey(pem: text("next.key"))).der == request.der)
    }

    @Test func `a signature is valid, and its key makes the same one`() throws {
        let (key, message) = (try NodeKey(pem: text("a.key")), Array("a record".utf8))
        #expect(NodeKey.verify(try bytes("signature"), of: message, by: key.publicKey))
        #expect(try key.sign(message) == bytes("signature"))
        #expect(try key.pem() == text("a.key"))
    }

    @Test func `a signed deny list revokes, and a token is accepted`() throws {
        let signed = try #require(SignedDenyList(try text("denied"), by: try root))
        #expect(try signed.list.isDenied(CertificateFile(pem: text("ci.pem"), what: "ci").leaf) == "stolen")
        #expect(try RegistryTokens(text("users"), file: "users").check(value("token"), of: "ann"))
    }
}
