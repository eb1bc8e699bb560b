// What is no certificate of a mesh, each with the reason that is given.
import Digests
import PKI
import TestSupport
import Testing

private struct Odd: CustomTestStringConvertible, Sendable {
    let testDescription: String
    let change: @Sendable (inout ForeignCertificate) throws -> Void

    init(_ reason: String, _ change: @escaping @Sendable (inout ForeignCertificate) throws -> Void) {
        testDescription = reason
        self.change = change
    }

    static func names(_ reason: String, _ names: ForeignCertificate.Name...) -> Odd { Odd(reason) { $0.names = names } }

    static let identity = ForeignCertificate.Name.uri("weft:node/a")

    static let all: [Odd] = [
        Odd("it names no node or client") { $0.names = nil },
        .names("it names no node or client"),
        .names("it names no node or client", .uri("https://example.com/a")),
        .names("it has two identities", identity, .uri("weft:client/a")),
        .names("it has two identities", identity, identity),
        .names("`weft:admin/a` is not a valid identity", identity, .uri("weft:admin/a")),
        .names("`weft:` is not a valid identity", identity, .uri("weft:")),
        .names("`weft:node` is not a valid identity", .uri("weft:node")),
        .names("`weft:node/` is not a valid identity", .uri("weft:node/")),
        .names("`weft:node/A` is not a valid identity", .uri("weft:node/A")),
        .names("`weft:node/../a` is not a valid identity", .uri("weft:node/../a")),
        .names("`WEFT:node/a` is not a valid identity", .uri("WEFT:node/a")),
        .names("`weft:class/x/y` is not a valid identity", identity, .uri("weft:class/x/y")),
        .names(
            "it names the class `x` twice", identity, .uri("weft:class/x"),
            .uri("weft:class/x")),
        .names("it names `b.example` twice", identity, .dns("b.example"), .dns("b.example")),
        .names("`*.example` is not a valid DNS name", identity, .dns("*.example")),
        .names("an IP address has 3 bytes", identity, .ip([1, 2, 3])),
        .names("it has an alternative name that is not a DNS name, IP address or URI", identity, .email("a@b.c")),
        Odd("it has more than 64 alternative names") {
            $0.names = [identity] + (0..<70).map { .dns("n\($0).example") }
        },
        Odd("its identity is `a` but its subject is `b`") { $0.subject = ForeignCertificate.name("b") },
        Odd("its subject is not one common name") {
            $0.subject = asn1(0x30, ForeignCertificate.attribute("o", arc: 10), ForeignCertificate.attribute("a"))
        },
        Odd("its subject is not one common name") { $0.subject = asn1(0x30) },
        Odd("its subject is not one common name") {
            $0.subject = asn1(0x30, ForeignCertificate.attribute("a", tag: 0x14))
        },
        Odd("it is not X.509 version 3") { $0.version = [] },
        Odd("it expires before it becomes valid") { $0.notBefore = asn1(0x18, Array("21000101000000Z".utf8)) },
        .names("`a?b` is not a valid DNS name", identity, .dns("a\0b")),
        Odd("it could be used as a CA certificate") { $0.constraints = nil },
        Odd("it could be used as a CA certificate") {
            $0.constraints = ForeignCertificate.isCA
        },
        Odd("its key usage is not limited to signing") { $0.keyUsage = nil },
        Odd("its key usage is not limited to signing") {
            $0.keyUsage = [3, 2, 2, 0x84]
        },
        Odd("its extended key usages are not those of a node") { $0.usages = nil },
        Odd("its extended key usages are not those of a node") { $0.usages = [.clientAuth] },
        Odd("its extended key usages are not those of a client") {
            $0.names = [.uri("weft:client/a")]
        },
        Odd("it has an unsupported critical extension 1.2.3") {
            $0.other = ForeignCertificate.item([0x2A, 3], [5, 0], isCritical: true)
        },
        Odd("its key or signature is not Ed25519") { $0.publicKeyInfo = p256 },
    ]

    /// The generator of P-256 as a SubjectPublicKeyInfo.
    static let p256 = Hexadecimal.bytes(
        "3059301306072a8648ce3d020106082a8648ce3d03010703420004"
            + "6b17d1f2e12c4247f8bce6e563a440f277037d812deb33a0f4a13945d898c296"
            + "4fe342e2fe1a7f9b8ee7eb4a7c0f9e162bce33576b315ececbb6406837bf51f5")
}

@Suite struct `A peer's certificate` {
    @Test func `that has all it needs is read`() throws {
        let peer = try CertifiedPeer(der: try ForeignCertificate().bytes())
        #expect(peer.name == "a" && peer.role == .node && peer.serial == "07")
        #expect(peer.validity(at: -1) == .notYet)
        #expect(peer.validity(at: 0) == .valid)
        #expect(peer.validity(at: 4_000_000_000) == .valid)
        #expect(peer.validity(at: 4_000_000_001) == .expired)
    }

    @Test(arguments: Odd.all)
    fileprivate func `that is odd is refused, with the reason`(odd: Odd) throws {
        var certificate = ForeignCertificate()
        try odd.change(&certificate)
        let bytes = try certificate.bytes()
        let expected = AuthorityError.unfit(what: "the peer's certificate", why: odd.testDescription)
        #expect(throws: expected) { try CertifiedPeer(der: bytes) }
        #expect(
            expected.description == "the peer's certificate is not valid in a mesh: \(odd.testDescription).")
    }

    @Test func `that is no certificate is refused`() throws {
        let good = try ForeignCertificate().bytes()
        let bad: [[UInt8]] = [
            [], [0x30], Array("hello".utf8), good + [0], Array(good.dropLast()),
            [UInt8](repeating: 0x30, count: 16_000),
        ]
        for bytes in bad {
            let expected = AuthorityError.unreadable(
                what: "the peer's certificate", why: "it is not an X.509 certificate in DER")
            #expect(throws: expected) { try CertifiedPeer(der: bytes) }
        }
        #expect(
            throws: AuthorityError.unreadable(what: "the peer's certificate", why: "it is longer than 16384 bytes")
        ) {
            try CertifiedPeer(der: [UInt8](repeating: 0, count: 20_000))
        }
    }

    /// 20 seeds of 500 changed certificates and requests.
    @Test(.tags(.slow), arguments: 0..<UInt64(20))
    func `that is broken anyhow ends in a value or an error`(seed: UInt64) throws {
        let mesh = try TestMesh()
        let certificate = try mesh.issue("a", .node, classes: ["x"], addresses: ["10.0.0.1", "fd00::1"])
        let request = try CertificateRequest(certificate.peer.subject, key: NodeKey())
        var numbers = SeededNumbers(seed: seed)
        var readable = 0
        for _ in 0..<500 {
            if (try? CertifiedPeer(der: numbers.mutated(certificate.der))) != nil { readable += 1 }
            let changed = numbers.mutated(request.der)
            // The owner of the key signed every byte of it.
            #expect(changed == request.der || (try? CertificateRequest(der: changed)) == nil)
        }
        #expect(readable < 500)
    }
}
