// An X.509 extension as a value, and the extensions that weft writes.
import COpenSSL
import Digests

struct CertificateExtension: Equatable {
    enum OID {
        static let subjectKeyIdentifier = "2.5.29.14"
        static let keyUsage = "2.5.29.15"
        static let subjectAlternativeName = "2.5.29.17"
        static let basicConstraints = "2.5.29.19"
        static let nameConstraints = "2.5.29.30"
        static let authorityKeyIdentifier = "2.5.29.35"
        static let extendedKeyUsage = "2.5.29.37"
        static let serverAuth = "1.3.6.1.5.5.7.3.1"
        static let clientAuth = "1.3.6.1.5.5.7.3.2"
    }

    let oid: String
    let isCritical: Bool
    /// DER.
    let value: [UInt8]
}

extension CertificateExtension {
    init(_ pointer: OpaquePointer) throws {
        oid = try unsafe LibCrypto.oid(X509_EXTENSION_get_object(pointer))
        isCritical = unsafe X509_EXTENSION_get_critical(pointer) == 1
        value = unsafe LibCrypto.bytes(X509_EXTENSION_get_data(pointer))
    }

    /// - Parameter text: as in x509v3_config(5); never untrusted input.
    init(_ oid: String, _ text: String) throws {
        let pointer = try unsafe LibCrypto.require(X509V3_EXT_nconf_nid(nil, nil, OBJ_txt2nid(oid), text))
        defer { unsafe X509_EXTENSION_free(pointer) }
        try unsafe self.init(pointer)
    }

    static func subjectKeyIdentifier(of key: Key) throws -> Self {
        try Self(OID.subjectKeyIdentifier, Hexadecimal.text(key.identifier))
    }

    static func authorityKeyIdentifier(of issuer: Certificate) throws -> Self {
        try authorityKeyIdentifier(issuer.extensions.subjectKeyIdentifier ?? issuer.publicKey.identifier)
    }

    static func authorityKeyIdentifier(_ bytes: [UInt8]) throws -> Self {
        let identifier = try unsafe LibCrypto.require(AUTHORITY_KEYID_new())
        defer { unsafe AUTHORITY_KEYID_free(identifier) }
        unsafe identifier.pointee.keyid = try LibCrypto.string(bytes, type: V_ASN1_OCTET_STRING)
        let value = try unsafe LibCrypto.encode { unsafe i2d_AUTHORITY_KEYID(identifier, $0) }
        return Self(oid: OID.authorityKeyIdentifier, isCritical: false, value: value)
    }

    static func alternativeNames(_ names: [AlternativeName]) throws -> Self {
        let stack = try unsafe LibCrypto.require(GENERAL_NAMES_new())
        defer { unsafe GENERAL_NAMES_free(stack) }
        for name in names { try unsafe name.append(to: stack) }
        let value = try unsafe LibCrypto.encode { unsafe i2d_GENERAL_NAMES(stack, $0) }
        return Self(oid: OID.subjectAlternativeName, isCritical: false, value: value)
    }

    /// - Parameter add: a function of libcrypto that copies the extension.
    func copy(with add: (OpaquePointer) -> Int32) throws {
        let data = try unsafe LibCrypto.string(value, type: V_ASN1_OCTET_STRING)
        defer { unsafe ASN1_STRING_free(data) }
        let pointer = try unsafe LibCrypto.require(
            X509_EXTENSION_create_by_NID(nil, OBJ_txt2nid(oid), isCritical ? 1 : 0, data))
        defer { unsafe X509_EXTENSION_free(pointer) }
        try unsafe LibCrypto.check(add(pointer))
    }
}
