// What libcrypto's parsers would accept and a mesh does not: BER and repeated extensions. PEM is read as libcrypto reads it.
import COpenSSL
import Testing

@testable import PKI

private struct Malformed: CustomTestStringConvertible, Sendable {
    typealias Standard = ForeignCertificate.Standard

    let testDescription: String
    let change: @Sendable (inout ForeignCertificate) -> Void

    init(_ name: String, _ change: @escaping @Sendable (inout ForeignCertificate) -> Void) {
        testDescription = name
        self.change = change
    }

    static let oid: [UInt8] = [6, 2, 0x2A, 3]

    static let certificates: [Malformed] = [
        Malformed("a length that is not minimal") { $0.serial = [2, 0x81, 1, 7] },
        Malformed("an indefinite length") { $0.subject = [0x30, 0x80] + ForeignCertificate.attribute("a") + [0, 0] },
        Malformed("a padded integer") { $0.serial = [2, 2, 0, 7] },
        Malformed("a negative serial number") { $0.serial = [2, 1, 0x87] },
        Malformed("a primitive SEQUENCE") { $0.subject = asn1(0x10, ForeignCertificate.attribute("a")) },
        Malformed("a primitive SET") {
            $0.subject = asn1(0x30, [0x11], Array(ForeignCertificate.attribute("a")[1...]))
        },
        Malformed("an explicit version 1") { $0.version = [0xA0, 3, 2, 1, 0] },
        Malformed("version 4") { $0.version = [0xA0, 3, 2, 1, 3] },
        Malformed("a unique identifier") { $0.uniqueIdentifiers = [0x81, 2, 0, 1] },
        Malformed("a time without seconds") { $0.notBefore = asn1(0x17, Array("7001010000Z".utf8)) },
        Malformed("a time with an offset") { $0.notBefore = asn1(0x17, Array("700101000000+0100".utf8)) },
        Malformed("February 30") { $0.notBefore = asn1(0x17, Array("700230000000Z".utf8)) },
        Malformed("an empty part of a name") { $0.subject = asn1(0x30, [0x31, 0], ForeignCertificate.attribute("a")) },
        Malformed("Ed25519 with parameters") { $0.algorithm = asn1(0x30, asn1(6, [0x2B, 0x65, 0x70]), [5, 0]) },
        Malformed("an unknown signature algorithm") { $0.algorithm = asn1(0x30, oid) },
        Malformed("a short key") { $0.publicKeyInfo = asn1(0x30, ForeignCertificate.ed25519, [3, 2, 0, 1]) },
        Malformed("an X25519 key") {
            $0.publicKeyInfo = asn1(0x30, asn1(0x30, asn1(6, [0x2B, 0x65, 0x6E])), asn1(3, [0], $0.key.publicKey))
        },
        Malformed("an explicit FALSE") { $0.other = asn1(0x30, oid, [1, 1, 0], [4, 0]) },
        Malformed("a TRUE of 1") { $0.other = asn1(0x30, oid, [1, 1, 1], [4, 0]) },
        Malformed("a string in pieces") { $0.other = asn1(0x30, oid, [0x24, 3, 4, 1, 0]) },
        Malformed("a repeated extension") { $0.other = Standard.constraints.der(ForeignCertificate.isCA) },
        Malformed("33 extensions") { $0.other = (0..<29).flatMap { ForeignCertificate.item([0x2A, $0], [5, 0]) } },
    ]

    static let extensions: [Malformed] = [
        Malformed("bytes after the constraints") { $0.constraints = [0x30, 0, 0] },
        Malformed("an explicit CA:FALSE") { $0.constraints = [0x30, 3, 1, 1, 0] },
        Malformed("a path length without CA:TRUE") { $0.constraints = [0x30, 3, 2, 1, 0] },
        Malformed("key usage with trailing zeros") { $0.keyUsage = [3, 2, 0, 0x80] },
        Malformed("key usage in the padding") { $0.keyUsage = [3, 2, 7, 0x84] },
        Malformed("a repeated extended key usage") { $0.usages = [.serverAuth, .clientAuth, .clientAuth] },
        Malformed("a name that is not ASCII") { $0.names = [.uri("weft:node/a"), .uri("https://ä")] },
        Malformed("a name in pieces") {
            $0.names = nil
            $0.other = Standard.names.der(asn1(0x30, asn1(0xA6, asn1(4, Array("weft:node/a".utf8)))))
        },
    ]
}

@Suite struct `Strict encoding` {
    private func expectUnreadable(_ malformed: Malformed, why: String) throws {
        var certificate = ForeignCertificate()
        malformed.change(&certificate)
        let bytes = try certificate.bytes()
        #expect(throws: AuthorityError.unreadable(what: "x", why: why)) { try CertifiedPeer(der: bytes, what: "x") }
        #expect(ERR_peek_error() == 0)
    }

    @Test(arguments: Malformed.certificates)
    fileprivate func `rejects a malformed certificate`(malformed: Malformed) throws {
        try expectUnreadable(malformed, why: "it is not an X.509 certificate in DER")
    }

    @Test(arguments: Malformed.extensions)
    fileprivate func `rejects a malformed extension`(malformed: Malformed) throws {
        try expectUnreadable(malformed, why: "an extension is malformed")
    }

    /// The outermost length is not signed, and the fingerprint covers it.
    @Test func `rejects a second encoding of a signed certificate or request`() throws {
        let mesh = try TestMesh()
        let issued = try mesh.issue("a", .node)
        func padded(_ der: [UInt8]) -> [UInt8] { [der[0], der[1] + 1, 0] + der.dropFirst(2) }
        #expect(mesh.authority.certificate.hasSigned(issued.der))
        #expect(!mesh.authority.certificate.hasSigned(padded(issued.der)))
        #expect(!mesh.authority.certificate.hasSigned(issued.der + [0]))
        let request = try CertificateRequest(issued.peer.subject, key: NodeKey()).der
        let expected = AuthorityError.unreadable(
            what: "the certificate request", why: "it is not a PKCS#10 request in DER")
        for bytes in [padded(request), request + [0]] {
            #expect(throws: expected) { try CertificateRequest(der: bytes) }
        }
    }

    @Test func `rejects a request with primitive attributes or an unknown version`() throws {
        let key = NodeKey()
        func request(version: UInt8 = 0, attributesTag: UInt8 = 0xA0) throws -> [UInt8] {
            let names = ForeignCertificate.Standard.names.der(
                asn1(0x30, ForeignCertificate.Name.uri("weft:node/a").der))
            let extensionRequest = asn1(6, [0x2A, 0x86, 0x48, 0x86, 0xF7, 0x0D, 1, 9, 14])
            let signed = asn1(
                0x30, [2, 1, version], ForeignCertificate.name("a"),
                asn1(0x30, ForeignCertificate.ed25519, asn1(3, [0], key.publicKey)),
                asn1(attributesTag, asn1(0x30, extensionRequest, asn1(0x31, asn1(0x30, names)))))
            return asn1(0x30, signed, ForeignCertificate.ed25519, asn1(3, [0], try key.sign(signed)))
        }
        #expect(try CertificateRequest(der: request()).publicKey == key.publicKey)
        let expected = AuthorityError.unreadable(
            what: "the certificate request", why: "it is not a PKCS#10 request in DER")
        for bytes in try [request(version: 1), request(attributesTag: 0x80)] {
            #expect(throws: expected) { try CertificateRequest(der: bytes) }
        }
    }

    @Test func `accepts PEM in the forms that OpenSSL takes`() throws {
        let ca = try MeshAuthority.create(name: "m", now: testDay).certificate
        let lines = ca.pem.split(separator: "\n").map(String.init)
        let key = try NodeKey().pem()
        let texts = [
            "a comment\n" + ca.pem + "another", lines.joined(separator: "\r\n"), lines.joined(separator: " \t\n"),
            "\u{FEFF}" + ca.pem, key + ca.pem, ca.pem.replacing("CERTIFICATE", with: "X509 CERTIFICATE"),
            PEMDocument(label: "TRUSTED CERTIFICATE", der: ca.certificate.der + [0x30, 0]).text,
            [lines[0], lines.dropFirst().dropLast().joined(), lines[lines.count - 1]].joined(separator: "\n"),
        ]
        for text in texts { #expect(try AuthorityCertificate(pem: text).pem == ca.pem) }
        #expect(try NodeKey(pem: ca.pem + key.replacing("\n", with: " \n")).pem() == key)
        let notBase64 = [lines[0], "!" + lines[1].dropFirst()] + lines[2...]
        let empty = [lines[0], lines[lines.count - 1]]
        let expected = AuthorityError.unreadable(what: "x", why: "it contains something other than PEM certificates")
        for bad in [notBase64, empty, Array(lines.dropLast()), [key]] {
            #expect(throws: expected) { try AuthorityCertificate(pem: bad.joined(separator: "\n"), what: "x") }
        }
    }

    @Test func `rejects a file with two keys`() throws {
        let pem = try NodeKey().pem()
        #expect(throws: AuthorityError.self) { try NodeKey(pem: pem + pem) }
    }

    @Test func `leaves no error of libcrypto for TLS to find`() throws {
        let (mesh, other) = (try TestMesh(), try TestMesh())
        let issued = try mesh.issue("a", .node)
        #expect(ERR_peek_error() == 0)
        #expect(!other.authority.certificate.hasSigned(issued.der))
        #expect(ERR_peek_error() == 0)
        #expect(!NodeKey.verify([UInt8](repeating: 0, count: 64), of: [], by: [1]))
        #expect(ERR_peek_error() == 0)
        let notAKey = PEMDocument(label: "PRIVATE KEY", der: asn1(0x30, [2, 1, 0, 0x30, 0])).text
        #expect(throws: AuthorityError.self) { try NodeKey(pem: notAKey) }
        #expect(ERR_peek_error() == 0)
    }
}
