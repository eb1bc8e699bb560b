// An X.509 certificate of libcrypto: read strictly, signed, and verified against its CA.
import COpenSSL
import Digests

// Safety: the X509 is never changed, but for caches that libcrypto fills under its lock; `deinit` drops the one reference.
@safe final class Certificate: @unchecked Sendable {
    static let pemLabel = "CERTIFICATE"

    private let pointer: OpaquePointer
    let der: [UInt8]
    /// 1 to 3.
    let version: Int
    /// Big-endian, without leading zeros.
    let serial: [UInt8]
    let subject: DistinguishedName
    let issuer: DistinguishedName
    let validity: CertificateTime
    let publicKey: Key
    let signatureAlgorithm: SignatureAlgorithm
    let extensions: CertificateExtensions

    init(der: [UInt8]) throws {
        defer { LibCrypto.clearErrors() }
        let pointer = try unsafe LibCrypto.decode(der) { unsafe d2i_X509(nil, $0, $1) }
        defer { unsafe X509_free(pointer) }
        self.der = der
        version = try unsafe Self.version(of: pointer)
        guard version > 1 || DER.signedFieldTags(of: der).first != DER.contextTag0 else {
            throw CryptoFailure("version 1 is the default, which DER omits")
        }
        let number = unsafe X509_get0_serialNumber(pointer)
        guard unsafe ASN1_STRING_type(number) == V_ASN1_INTEGER else {
            throw CryptoFailure("the serial number is negative")
        }
        serial = Array(unsafe LibCrypto.bytes(number).drop { $0 == 0 })
        subject = try unsafe DistinguishedName(X509_get_subject_name(pointer))
        issuer = try unsafe DistinguishedName(X509_get_issuer_name(pointer))
        validity = try unsafe CertificateTime(
            first: Self.seconds(X509_get0_notBefore(pointer)), last: Self.seconds(X509_get0_notAfter(pointer)))
        publicKey = try unsafe Key.subjectKey(X509_get_X509_PUBKEY(pointer))
        var signature: UnsafePointer<ASN1_BIT_STRING>?
        var algorithm: UnsafePointer<X509_ALGOR>?
        unsafe X509_get0_signature(&signature, &algorithm, pointer)
        signatureAlgorithm = try unsafe SignatureAlgorithm(algorithm, signature: signature)
        extensions = try unsafe CertificateExtensions(X509_get0_extensions(pointer))
        // Last: `deinit` runs only when all properties are set.
        try unsafe LibCrypto.check(X509_up_ref(pointer))
        unsafe self.pointer = pointer
    }

    deinit { unsafe X509_free(pointer) }

    /// Refuses the unique identifiers of version 2, which no CA may write (RFC 5280, section 4.1.2.8).
    private static func version(of pointer: OpaquePointer) throws -> Int {
        var issuerID: UnsafePointer<ASN1_BIT_STRING>?
        var subjectID: UnsafePointer<ASN1_BIT_STRING>?
        unsafe X509_get0_uids(pointer, &issuerID, &subjectID)
        let number = unsafe X509_get_version(pointer)
        guard (0...2).contains(number), unsafe issuerID == nil, unsafe subjectID == nil else {
            throw CryptoFailure("the version is unknown, or there are unique identifiers")
        }
        return number + 1
    }

    /// Only with seconds and in UTC (RFC 5280, section 4.1.2.5).
    private static func seconds(_ time: UnsafePointer<ASN1_TIME>?) throws -> Int64 {
        let text = unsafe LibCrypto.bytes(time)
        let form = unsafe ASN1_STRING_type(time) == V_ASN1_UTCTIME ? "YYMMDDHHMMSSZ" : "YYYYMMDDHHMMSSZ"
        guard text.count == form.utf8.count, text.last == UInt8(ascii: "Z"),
            text.dropLast().allSatisfy((UInt8(ascii: "0")...UInt8(ascii: "9")).contains)
        else { throw CryptoFailure("a time is not \(form)") }
        var parts = unsafe tm()
        try unsafe LibCrypto.check(ASN1_TIME_to_tm(time, &parts))
        return Int64(unsafe timegm(&parts))
    }

    var pem: String { PEMDocument(label: Self.pemLabel, der: der).text }

    /// SHA-256 of the DER, lower-case hexadecimal.
    var fingerprint: String { BlobDigest(of: der).hex }

    /// A new certificate of version 3 for the owner of `publicKey`.
    static func signed(
        by key: Key, issuer: DistinguishedName, subject: DistinguishedName, publicKey: Key, serial: [UInt8],
        validity: CertificateTime, extensions: [CertificateExtension]
    ) throws -> Certificate {
        defer { LibCrypto.clearErrors() }
        let draft = try unsafe LibCrypto.require(X509_new())
        defer { unsafe X509_free(draft) }
        try unsafe LibCrypto.check(X509_set_version(draft, Int(X509_VERSION_3)))
        try unsafe LibCrypto.check(ASN1_STRING_set(X509_get_serialNumber(draft), serial, Int32(serial.count)))
        try unsafe issuer.copy { unsafe X509_set_issuer_name(draft, $0) }
        try unsafe subject.copy { unsafe X509_set_subject_name(draft, $0) }
        _ = try unsafe LibCrypto.require(ASN1_TIME_set(X509_getm_notBefore(draft), Int(validity.first)))
        _ = try unsafe LibCrypto.require(ASN1_TIME_set(X509_getm_notAfter(draft), Int(validity.last)))
        try unsafe LibCrypto.check(X509_set_pubkey(draft, publicKey.pointer))
        for item in extensions { try unsafe item.copy { unsafe X509_add_ext(draft, $0, -1) } }
        try unsafe LibCrypto.check(X509_sign(draft, key.pointer, key.digest))
        return try Certificate(der: unsafe LibCrypto.encode { unsafe i2d_X509(draft, $0) })
    }

    /// By the issuer's name and the signature alone.
    func isSigned(by authority: Certificate) -> Bool {
        defer { LibCrypto.clearErrors() }
        return unsafe issuer == authority.subject && X509_verify(pointer, authority.publicKey.pointer) == 1
    }

    /// Path validation of RFC 5280 with `authority` as the only trust anchor. Times are not checked: to libcrypto a
    /// certificate has expired in its last valid second.
    func validatePath(to authority: Certificate) throws {
        defer { LibCrypto.clearErrors() }
        let store = try unsafe LibCrypto.require(X509_STORE_new())
        defer { unsafe X509_STORE_free(store) }
        let context = try unsafe LibCrypto.require(X509_STORE_CTX_new())
        defer { unsafe X509_STORE_CTX_free(context) }
        try unsafe LibCrypto.check(X509_STORE_add_cert(store, authority.pointer))
        try unsafe LibCrypto.check(X509_STORE_CTX_init(context, store, pointer, nil))
        unsafe X509_STORE_CTX_set_flags(context, UInt(X509_V_FLAG_NO_CHECK_TIME))
        guard unsafe X509_verify_cert(context) != 1 else { return }
        let code = Int(unsafe X509_STORE_CTX_get_error(context))
        throw CryptoFailure(unsafe String(cString: X509_verify_cert_error_string(code)))
    }
}
