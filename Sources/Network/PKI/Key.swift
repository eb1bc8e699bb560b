// A public key or a key pair of libcrypto: generated, read, written, and used for signatures.
import COpenSSL
import Digests

// Safety: the EVP_PKEY is never changed, so threads may share it (openssl-threads(7)); `deinit` drops the one reference.
@safe final class Key: @unchecked Sendable {
    enum Kind { case ed25519, p256, other }

    static let pkcs8Label = "PRIVATE KEY"
    /// The version and the next tag of PKCS#8 (RFC 5208) and of SEC 1 (RFC 5915): libcrypto checks neither label nor version.
    private static let starts: [String: [UInt8]] = [pkcs8Label: [2, 1, 0, 0x30], "EC PRIVATE KEY": [2, 1, 1, 4]]
    /// Bytes of an uncompressed point of P-256.
    private static let publicBytesMax = 65

    let pointer: OpaquePointer
    let kind: Kind
    /// Ed25519: 32 bytes. P-256: the point. Empty for other kinds.
    let publicBytes: [UInt8]

    /// Takes over one reference.
    init(owning pointer: OpaquePointer) {
        defer { LibCrypto.clearErrors() }
        let kind = unsafe Self.kind(of: pointer)
        var bytes = [UInt8](repeating: 0, count: Self.publicBytesMax)
        var count = 0
        let result = unsafe EVP_PKEY_get_octet_string_param(pointer, "pub", &bytes, Self.publicBytesMax, &count)
        unsafe self.pointer = pointer
        self.kind = result == 1 ? kind : .other
        publicBytes = self.kind == .other ? [] : Array(bytes.prefix(count))
    }

    deinit { unsafe EVP_PKEY_free(pointer) }

    private static func kind(of pointer: OpaquePointer) -> Kind {
        if unsafe EVP_PKEY_is_a(pointer, "ED25519") == 1 { return .ed25519 }
        var group = [CChar](repeating: 0, count: 64)
        guard unsafe EVP_PKEY_get_group_name(pointer, &group, 64, nil) == 1 else { return .other }
        return unsafe OBJ_sn2nid(group) == NID_X9_62_prime256v1 ? .p256 : .other
    }

    // MARK: Making

    static func newEd25519() throws -> Key { try generate("ED25519", group: nil) }

    static func newP256() throws -> Key { try generate("EC", group: "P-256") }

    static func generate(_ algorithm: String, group: String? = nil, rsaBits: Int? = nil) throws -> Key {
        let context = try unsafe LibCrypto.require(EVP_PKEY_CTX_new_from_name(nil, algorithm, nil))
        defer { unsafe EVP_PKEY_CTX_free(context) }
        try unsafe LibCrypto.check(EVP_PKEY_keygen_init(context))
        if let group { try unsafe LibCrypto.check(EVP_PKEY_CTX_set_group_name(context, group)) }
        if let rsaBits { try unsafe LibCrypto.check(EVP_PKEY_CTX_set_rsa_keygen_bits(context, Int32(rsaBits))) }
        return try unsafe generate(with: context)
    }

    /// With new parameters of 2048 and 256 bits.
    static func newDSA() throws -> Key {
        let setup = try unsafe LibCrypto.require(EVP_PKEY_CTX_new_from_name(nil, "DSA", nil))
        defer { unsafe EVP_PKEY_CTX_free(setup) }
        try unsafe LibCrypto.check(EVP_PKEY_paramgen_init(setup))
        try unsafe LibCrypto.check(EVP_PKEY_CTX_set_dsa_paramgen_bits(setup, 2048))
        try unsafe LibCrypto.check(EVP_PKEY_CTX_set_dsa_paramgen_q_bits(setup, 256))
        let parameters = try unsafe generate(with: setup)
        defer { withExtendedLifetime(parameters) {} }
        let context = try unsafe LibCrypto.require(EVP_PKEY_CTX_new_from_pkey(nil, parameters.pointer, nil))
        defer { unsafe EVP_PKEY_CTX_free(context) }
        try unsafe LibCrypto.check(EVP_PKEY_keygen_init(context))
        return try unsafe generate(with: context)
    }

    private static func generate(with context: OpaquePointer) throws -> Key {
        var pointer: OpaquePointer?
        try unsafe LibCrypto.check(EVP_PKEY_generate(context, &pointer))
        return try unsafe Key(owning: LibCrypto.require(pointer))
    }

    static func ed25519(publicBytes bytes: [UInt8]) throws -> Key {
        try unsafe Key(owning: LibCrypto.require(EVP_PKEY_new_raw_public_key(NID_ED25519, nil, bytes, bytes.count)))
    }

    /// The key of a certificate or request: Ed25519, RSA, or an uncompressed point of P-256, P-384 or P-521.
    static func subjectKey(_ info: OpaquePointer?) throws -> Key {
        var bits: UnsafePointer<UInt8>?
        var count: Int32 = 0
        var found: UnsafeMutablePointer<X509_ALGOR>?
        try unsafe LibCrypto.check(X509_PUBKEY_get0_param(nil, &bits, &count, &found, info))
        let algorithm = try unsafe LibCrypto.require(found).pointee
        let parameter = unsafe algorithm.parameter?.pointee
        let isSupported: Bool
        switch unsafe (OBJ_obj2nid(algorithm.algorithm), parameter?.type) {
        case (NID_ED25519, nil), (NID_rsaEncryption, V_ASN1_NULL): isSupported = true
        case (NID_X9_62_id_ecPublicKey, V_ASN1_OBJECT):
            let curve = unsafe OBJ_obj2nid(parameter?.value.object)
            let isUncompressed = unsafe count > 0 && bits?.pointee == 4
            isSupported = isUncompressed && [NID_X9_62_prime256v1, NID_secp384r1, NID_secp521r1].contains(curve)
        default: isSupported = false
        }
        guard isSupported else { throw CryptoFailure("the key's algorithm is not supported") }
        return try unsafe Key(owning: LibCrypto.require(X509_PUBKEY_get(info)))
    }

    /// The one unencrypted private key of `pem`.
    static func privateKey(pem: String) throws -> Key {
        defer { LibCrypto.clearErrors() }
        // `openssl ecparam -genkey` writes the curve before the key, and a file may hold the certificate, too.
        let documents = try PEMDocument.all(in: pem).filter { $0.label.hasSuffix(pkcs8Label) }
        guard let document = documents.first, documents.count == 1, let start = starts[document.label],
            DER.content(of: document.der)?.starts(with: start) == true
        else { throw CryptoFailure("it is not one private key") }
        let key = try unsafe Key(owning: LibCrypto.decode(document.der) { unsafe d2i_AutoPrivateKey(nil, $0, $1) })
        if key.kind == .p256 { try key.checkPair() }
        return key
    }

    /// The file of an EC key holds the public point, too, which libcrypto takes on trust.
    private func checkPair() throws {
        let context = try unsafe LibCrypto.require(EVP_PKEY_CTX_new_from_pkey(nil, pointer, nil))
        defer { unsafe EVP_PKEY_CTX_free(context) }
        try unsafe LibCrypto.check(EVP_PKEY_pairwise_check(context))
    }

    // MARK: Using

    /// PKCS#8.
    func privatePEM() throws -> String {
        defer { LibCrypto.clearErrors() }
        let info = try unsafe LibCrypto.require(EVP_PKEY2PKCS8(pointer))
        defer { unsafe PKCS8_PRIV_KEY_INFO_free(info) }
        let der = try unsafe LibCrypto.encode { unsafe i2d_PKCS8_PRIV_KEY_INFO(info, $0) }
        return PEMDocument(label: Self.pkcs8Label, der: der).text
    }

    func hasPublicKey(of other: Key) -> Bool {
        defer { LibCrypto.clearErrors() }
        return unsafe EVP_PKEY_eq(pointer, other.pointer) == 1
    }

    /// RFC 5280, section 4.2.1.2, method 1.
    var identifier: [UInt8] {
        var hasher = Hasher(.sha1)
        hasher.update(publicBytes)
        return hasher.finish()
    }

    /// Nil for Ed25519, which hashes by itself.
    var digest: OpaquePointer? { unsafe kind == .ed25519 ? nil : EVP_sha256() }

    func sign(_ message: [UInt8]) throws -> [UInt8] {
        defer { LibCrypto.clearErrors() }
        let context = try unsafe LibCrypto.require(EVP_MD_CTX_new())
        defer { unsafe EVP_MD_CTX_free(context) }
        try unsafe LibCrypto.check(EVP_DigestSignInit(context, nil, digest, nil, pointer))
        var count = Int(unsafe EVP_PKEY_get_size(pointer))
        var signature = [UInt8](repeating: 0, count: count)
        try unsafe LibCrypto.check(EVP_DigestSign(context, &signature, &count, message, message.count))
        return Array(signature.prefix(count))
    }

    func isValid(_ signature: [UInt8], of message: [UInt8]) -> Bool {
        unsafe isValid(signature, of: message, digest: digest)
    }

    func isValid(_ signature: [UInt8], of message: [UInt8], digest: OpaquePointer?) -> Bool {
        defer { LibCrypto.clearErrors() }
        guard let context = unsafe EVP_MD_CTX_new() else { return false }
        defer { unsafe EVP_MD_CTX_free(context) }
        return unsafe EVP_DigestVerifyInit(context, nil, digest, nil, pointer) == 1
            && EVP_DigestVerify(context, signature, signature.count, message, message.count) == 1
    }
}
