// Certificates that no mesh would issue, encoded byte by byte and so independently of libcrypto's encoder.
import PKI

/// One value in DER.
func asn1(_ tag: UInt8, _ parts: [UInt8]...) -> [UInt8] {
    let content = Array(parts.joined())
    let (high, low) = (UInt8(content.count >> 8), UInt8(content.count & 0xFF))
    let length: [UInt8] = high > 0 ? [0x82, high, low] : low >= 0x80 ? [0x81, low] : [low]
    return [tag] + length + content
}

struct ForeignCertificate {
    enum Name {
        case uri(String)
        case dns(String)
        case ip([UInt8])
        case email(String)

        var der: [UInt8] {
            switch self {
            case .uri(let text): asn1(0x86, Array(text.utf8))
            case .dns(let text): asn1(0x82, Array(text.utf8))
            case .ip(let bytes): asn1(0x87, bytes)
            case .email(let text): asn1(0x81, Array(text.utf8))
            }
        }
    }

    /// The last arc of the OID.
    enum Usage: UInt8 {
        case serverAuth = 1
        case clientAuth = 2
    }

    /// The last arc of the OID.
    enum Standard: UInt8 {
        case keyUsage = 15
        case names = 17
        case constraints = 19
        case nameConstraints = 30
        case usages = 37

        func der(_ value: [UInt8], isCritical: Bool = false) -> [UInt8] {
            ForeignCertificate.item([0x55, 0x1D, rawValue], value, isCritical: isCritical)
        }
    }

    static let ed25519 = asn1(0x30, asn1(6, [0x2B, 0x65, 0x70]))
    static let isCA = asn1(0x30, [1, 1, 0xFF])

    var version: [UInt8] = [0xA0, 3, 2, 1, 2]
    var serial: [UInt8] = [2, 1, 7]
    var algorithm = ed25519
    var subject = name("a")
    /// Nil: the subject.
    var issuer: [UInt8]?
    var notBefore = asn1(0x17, Array("700101000000Z".utf8))
    var uniqueIdentifiers: [UInt8] = []
    var names: [Name]? = [.uri("weft:node/a")]
    var usages: [Usage]? = [.serverAuth, .clientAuth]
    var constraints: [UInt8]? = [0x30, 0]
    var keyUsage: [UInt8]? = [3, 2, 7, 0x80]
    /// More extensions.
    var other: [UInt8] = []
    var key = NodeKey()
    /// Nil: that of `key`.
    var publicKeyInfo: [UInt8]?
    /// Nil: `key`.
    var signer: NodeKey?

    /// A CA named `ca`.
    static var authority: Self {
        Self(subject: name("ca"), names: nil, usages: nil, constraints: isCA, keyUsage: [3, 2, 1, 0x06])
    }

    /// A common name, or another attribute of 2.5.4.
    static func attribute(_ text: String, arc: UInt8 = 3, tag: UInt8 = 0x0C) -> [UInt8] {
        asn1(0x31, asn1(0x30, asn1(6, [0x55, 4, arc]), asn1(tag, Array(text.utf8))))
    }

    static func name(_ common: String) -> [UInt8] { asn1(0x30, attribute(common)) }

    static func item(_ oid: [UInt8], _ value: [UInt8], isCritical: Bool = false) -> [UInt8] {
        asn1(0x30, asn1(6, oid), isCritical ? [1, 1, 0xFF] : [], asn1(4, value))
    }

    private var extensions: [UInt8] {
        var all: [UInt8] = []
        if let constraints { all += Standard.constraints.der(constraints, isCritical: true) }
        if let keyUsage { all += Standard.keyUsage.der(keyUsage, isCritical: true) }
        if let usages {
            let oids = usages.flatMap { asn1(6, [0x2B, 6, 1, 5, 5, 7, 3, $0.rawValue]) }
            all += Standard.usages.der(asn1(0x30, oids))
        }
        if let names { all += Standard.names.der(asn1(0x30, names.flatMap(\.der))) }
        return all + other
    }

    /// DER. It ends at 4,000,000,000 Unix seconds.
    func bytes() throws -> [UInt8] {
        let validity = asn1(0x30, notBefore, asn1(0x18, Array("20961002070640Z".utf8)))
        let info = publicKeyInfo ?? asn1(0x30, Self.ed25519, asn1(3, [0], key.publicKey))
        let signed = asn1(
            0x30, version, serial, algorithm, issuer ?? subject, validity, subject, info, uniqueIdentifiers,
            asn1(0xA3, asn1(0x30, extensions)))
        return asn1(0x30, signed, algorithm, asn1(3, [0], try (signer ?? key).sign(signed)))
    }
}
