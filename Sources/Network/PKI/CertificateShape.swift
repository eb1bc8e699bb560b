// What is in every certificate of a mesh beside names: usages, constraints, key identifiers, serial numbers.
import Digests

enum CertificateShape {
    private typealias OID = CertificateExtension.OID

    /// RFC 5280 section 4.1.2.2 allows no more.
    static let serialBytes = 20
    /// Those at its beginning, which a renewed certificate has from the one before: by them it is known what came of a
    /// certificate. The others make each serial number its own.
    private static let lineageBytes = 12
    private static let digitalSignatureOnly: [UInt8] = [0x80]

    /// Random, positive, and always of the same length.
    /// - Parameters:
    ///   - old: of the certificate that is renewed; nil: this one begins a lineage.
    ///   - tag: up to four bytes that follow the first, by which `DenyList.serials(tagged:)` finds a new lineage.
    static func serial(after old: String? = nil, tag: [UInt8] = []) -> [UInt8] {
        var random = SystemRandomNumberGenerator()
        var bytes = (0..<serialBytes).map { _ in UInt8.random(in: .min ... .max, using: &random) }
        bytes[0] = bytes[0] & 0x3F | 0x40
        for (index, byte) in tag.prefix(4).enumerated() { bytes[1 + index] = byte }
        if let inherited = old.flatMap({ Hexadecimal.bytes(lineage(of: $0)) }) {
            bytes.replaceSubrange(..<inherited.count, with: inherited)
        }
        return bytes
    }

    /// What the serial numbers of a certificate and of all that it was renewed to have in common.
    static func lineage(of serial: some StringProtocol) -> String { String(serial.prefix(2 * lineageBytes)) }

    /// The self-signed certificate of a new CA. `now`: Unix seconds.
    static func authority(named name: String, key: Key, now: Int64) throws -> Certificate {
        let subject = try DistinguishedName(commonName: name)
        return try .signed(
            by: key, issuer: subject, subject: subject, publicKey: key, serial: serial(),
            validity: CertificateTime(from: now, seconds: MeshAuthority.lifetime),
            extensions: [
                CertificateExtension(OID.basicConstraints, "critical,CA:TRUE,pathlen:0"),
                CertificateExtension(OID.keyUsage, "critical,keyCertSign,cRLSign"),
                .subjectKeyIdentifier(of: key),
            ])
    }

    static func leaf(
        _ role: PeerRole, names: [AlternativeName], key: Key, authority: Certificate
    ) throws -> [CertificateExtension] {
        try [
            CertificateExtension(OID.basicConstraints, "critical,CA:FALSE"),
            CertificateExtension(OID.keyUsage, "critical,digitalSignature"),
            CertificateExtension(OID.extendedKeyUsage, role.usages.joined(separator: ",")),
            .alternativeNames(names),
            .subjectKeyIdentifier(of: key),
            .authorityKeyIdentifier(of: authority),
        ]
    }

    /// etcd's members call each other from any address of their host: with loopback in the certificate, whose address etcd
    /// compares with where a call comes from, several can be on one host.
    static func voter(_ addresses: [HostAddress], key: Key, authority: Certificate) throws -> [CertificateExtension] {
        let own = try ["127.0.0.1", "::1", "localhost"].map { try HostAddress($0) }
        let names = SubjectNames.names(of: addresses + own.filter { !addresses.contains($0) })
        return try leaf(.node, names: names, key: key, authority: authority)
    }

    /// Why `extensions` are not those of a node's or client's certificate; nil when they are.
    static func problem(_ extensions: CertificateExtensions, role: PeerRole) throws -> String? {
        let known: Set = [OID.basicConstraints, OID.keyUsage, OID.extendedKeyUsage, OID.subjectAlternativeName]
        if let other = extensions.firstCritical(notIn: known) {
            return "it has an unsupported critical extension \(other)"
        }
        guard try extensions.isCA == false else {
            return "it could be used as a CA certificate"
        }
        guard try extensions.keyUsage == digitalSignatureOnly else {
            return "its key usage is not limited to signing"
        }
        guard let usages = try extensions.extendedKeyUsage, Set(usages) == Set(role.usages) else {
            return "its extended key usages are not those of a \(role)"
        }
        return nil
    }
}

extension PeerRole {
    /// Nodes listen and call, clients only call.
    var usages: [String] {
        switch self {
        case .node: [CertificateExtension.OID.serverAuth, CertificateExtension.OID.clientAuth]
        case .client: [CertificateExtension.OID.clientAuth]
        }
    }
}
