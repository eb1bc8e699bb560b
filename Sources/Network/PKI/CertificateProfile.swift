// Certificates for other uses than the mesh: for TLS servers and clients alike, signed by themselves or by any CA.
import COpenSSL
import Digests

package struct CertificateProfile {
    private typealias OID = CertificateExtension.OID

    private let commonName: String
    private let names: [AlternativeName]
    private let isCA: Bool

    package init(commonName: String, dnsNames: [String], addresses: [String], isCA: Bool) throws {
        if let name = dnsNames.first(where: { !$0.utf8.allSatisfy { $0 < 0x80 } }) {
            throw CryptoFailure("the DNS name \(name) is not ASCII")
        }
        self.commonName = commonName
        self.isCA = isCA
        names = try dnsNames.map(AlternativeName.dns) + addresses.map(Self.address)
    }

    private static func address(_ text: String) throws -> AlternativeName {
        guard case .ip(let bytes)? = try? HostAddress(text) else { throw CryptoFailure("\(text) is not an IP address") }
        let mappedPrefix = [UInt8](repeating: 0, count: 10) + [0xFF, 0xFF]
        return .ip(bytes.starts(with: mappedPrefix) ? Array(bytes.suffix(4)) : bytes)
    }

    /// Throws unless the first document of `pem` is a certificate.
    package static func checkCertificate(pem: String) throws { unsafe X509_free(try read(pem)) }

    /// For the caller to free. Without the strict rules of `Certificate`, which not every CA meets.
    private static func read(_ pem: String) throws -> OpaquePointer {
        guard let document = PEMDocument.first(in: pem) else { throw CryptoFailure("the certificate is not PEM") }
        let pointer = unsafe document.der.withUnsafeBufferPointer { buffer in
            var start = buffer.baseAddress
            return unsafe d2i_X509(nil, &start, buffer.count)
        }
        LibCrypto.clearErrors()
        guard let pointer = unsafe pointer else {
            throw CryptoFailure("the PEM block \(document.label) is not a certificate")
        }
        return unsafe pointer
    }

    /// A certificate in PEM, self-signed without an `issuer`. Times are seconds since 1970.
    package func issue(
        for owner: PrivateKey, issuer: (certificate: String, key: PrivateKey)?, serial: [UInt8], notBefore: Int,
        notAfter: Int
    ) throws -> String {
        defer { LibCrypto.clearErrors() }
        let signer = (issuer?.key ?? owner).key
        guard [signer, owner.key].allSatisfy({ unsafe EVP_PKEY_get_base_id($0.pointer) != EVP_PKEY_DSA }) else {
            throw CryptoFailure("a certificate needs an RSA, ECDSA or Ed25519 key, not DSA")
        }
        let subject = try DistinguishedName(commonName: commonName)
        var issuerName = subject
        var extensions = try ownExtensions(owner)
        if let issuer {
            let authority = try unsafe Self.read(issuer.certificate)
            defer { unsafe X509_free(authority) }
            guard unsafe X509_check_private_key(authority, signer.pointer) == 1 else {
                throw CryptoFailure("the CA's private key does not match its certificate")
            }
            issuerName = try unsafe DistinguishedName(X509_get_subject_name(authority))
            let identifier = unsafe LibCrypto.bytes(X509_get0_subject_key_id(authority))
            if !identifier.isEmpty { extensions.append(try .authorityKeyIdentifier(identifier)) }
        }
        // DER has no leading zeros, and the number must not be zero.
        let number = Array(serial.drop { $0 == 0 })
        return try Certificate.signed(
            by: signer, issuer: issuerName, subject: subject, publicKey: owner.key,
            serial: number.isEmpty ? [1] : number,
            validity: CertificateTime(first: Int64(notBefore), last: Int64(notAfter)), extensions: extensions
        ).pem
    }

    private func ownExtensions(_ owner: PrivateKey) throws -> [CertificateExtension] {
        var extensions = [
            try CertificateExtension(
                OID.keyUsage, "critical,digitalSignature,keyEncipherment" + (isCA ? ",keyCertSign" : "")),
            try CertificateExtension(OID.extendedKeyUsage, "serverAuth,clientAuth"),
            try CertificateExtension(OID.basicConstraints, isCA ? "critical,CA:TRUE" : "critical,CA:FALSE"),
        ]
        if isCA {
            extensions.append(try CertificateExtension(OID.subjectKeyIdentifier, Hexadecimal.text(owner.identifier())))
        }
        if !names.isEmpty { extensions.append(try .alternativeNames(names)) }
        return extensions
    }
}
