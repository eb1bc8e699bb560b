// PKCS#10 (RFC 2986) through libcrypto: what a request holds, and a new one.
import COpenSSL

struct SigningRequest {
    let subject: DistinguishedName
    let publicKey: Key
    let signatureAlgorithm: SignatureAlgorithm
    let isSignedByItsKey: Bool
    /// Nil unless its only attribute is one well-formed extension request.
    let extensions: CertificateExtensions?

    init(der: [UInt8]) throws {
        defer { LibCrypto.clearErrors() }
        let request = try unsafe LibCrypto.decode(der) { unsafe d2i_X509_REQ(nil, $0, $1) }
        defer { unsafe X509_REQ_free(request) }
        guard unsafe X509_REQ_get_version(request) == X509_REQ_VERSION_1 else {
            throw CryptoFailure("the version is unknown")
        }
        guard DER.signedFieldTags(of: der).last == DER.contextTag0 else {
            throw CryptoFailure("the attributes are missing or not constructed")
        }
        subject = try unsafe DistinguishedName(X509_REQ_get_subject_name(request))
        publicKey = try unsafe Key.subjectKey(X509_REQ_get_X509_PUBKEY(request))
        var signature: UnsafePointer<ASN1_BIT_STRING>?
        var algorithm: UnsafePointer<X509_ALGOR>?
        unsafe X509_REQ_get0_signature(request, &signature, &algorithm)
        signatureAlgorithm = try unsafe SignatureAlgorithm(algorithm, signature: signature)
        isSignedByItsKey = unsafe X509_REQ_verify(request, X509_REQ_get0_pubkey(request)) == 1
        extensions = unsafe Self.extensions(of: request)
    }

    private static func extensions(of request: OpaquePointer) -> CertificateExtensions? {
        guard unsafe X509_REQ_get_attr_count(request) == 1, let attribute = unsafe X509_REQ_get_attr(request, 0),
            unsafe OBJ_obj2nid(X509_ATTRIBUTE_get0_object(attribute)) == NID_ext_req,
            unsafe X509_ATTRIBUTE_count(attribute) == 1, let stack = unsafe X509_REQ_get_extensions(request)
        else { return nil }
        defer { unsafe OPENSSL_sk_pop_free(stack) { unsafe X509_EXTENSION_free(OpaquePointer($0)) } }
        return try? unsafe CertificateExtensions(stack)
    }

    /// The DER of a request for one extension.
    static func signed(by key: Key, subject: DistinguishedName, asking item: CertificateExtension) throws -> [UInt8] {
        defer { LibCrypto.clearErrors() }
        let draft = try unsafe LibCrypto.require(X509_REQ_new())
        defer { unsafe X509_REQ_free(draft) }
        let stack = try unsafe LibCrypto.require(OPENSSL_sk_new_null())
        defer { unsafe OPENSSL_sk_free(stack) }
        try unsafe LibCrypto.check(X509_REQ_set_version(draft, Int(X509_REQ_VERSION_1)))
        try unsafe subject.copy { unsafe X509_REQ_set_subject_name(draft, $0) }
        try unsafe LibCrypto.check(X509_REQ_set_pubkey(draft, key.pointer))
        try unsafe item.copy { pointer in
            unsafe OPENSSL_sk_push(stack, UnsafeRawPointer(pointer)) > 0 ? X509_REQ_add_extensions(draft, stack) : 0
        }
        try unsafe LibCrypto.check(X509_REQ_sign(draft, key.pointer, key.digest))
        return try unsafe LibCrypto.encode { unsafe i2d_X509_REQ(draft, $0) }
    }
}
