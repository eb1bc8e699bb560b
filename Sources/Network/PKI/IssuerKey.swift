// A public key of a token issuer, and the one JWS algorithm that it verifies (RFC 7518, sections 3.3 and 3.4).

import COpenSSL

package struct IssuerKey: Sendable {
    package enum Algorithm: String, CaseIterable, Sendable {
        case rs256 = "RS256"
        case es256 = "ES256"
        case es384 = "ES384"
        case es512 = "ES512"
    }

    private static let rsaBits: ClosedRange<Int32> = 2_048...8_192
    private static let curves: [String: Algorithm] = ["P-256": .es256, "P-384": .es384, "P-521": .es512]
    private static let uncompressedPoint: UInt8 = 4

    /// Follows from the key, so a token can't choose it.
    package let algorithm: Algorithm
    private let key: Key

    /// The numbers are big-endian.
    package init(modulus: [UInt8], exponent: [UInt8]) throws {
        let der = try Self.sequence(modulus, exponent)
        key = try unsafe Key(owning: LibCrypto.decode(der) { unsafe d2i_PublicKey(EVP_PKEY_RSA, nil, $0, $1) })
        algorithm = .rs256
        // With the exponent 1, every padded hash would be its own signature.
        guard unsafe Self.rsaBits.contains(EVP_PKEY_get_bits(key.pointer)), exponent.drop(while: { $0 == 0 }) != [1]
        else {
            throw CryptoFailure("the RSA key is too weak or too large")
        }
    }

    /// - Parameter point: x and then y, each of the curve's size.
    package init(curve: String, point: [UInt8]) throws {
        guard let algorithm = Self.curves[curve] else { throw CryptoFailure("the curve is not supported") }
        self.algorithm = algorithm
        let context = try unsafe LibCrypto.require(EVP_PKEY_CTX_new_from_name(nil, "EC", nil))
        defer { unsafe EVP_PKEY_CTX_free(context) }
        var pointer: OpaquePointer?
        try unsafe LibCrypto.check(EVP_PKEY_paramgen_init(context))
        try unsafe LibCrypto.check(EVP_PKEY_CTX_set_group_name(context, curve))
        try unsafe LibCrypto.check(EVP_PKEY_paramgen(context, &pointer))
        let result = unsafe EVP_PKEY_set1_encoded_public_key(pointer, [Self.uncompressedPoint] + point, point.count + 1)
        key = try unsafe Key(owning: LibCrypto.require(pointer))
        try LibCrypto.check(result)
    }

    package func isValid(_ signature: [UInt8], of message: [UInt8]) -> Bool {
        guard algorithm != .rs256 else { return key.isValid(signature, of: message) }
        // JWS puts r and s side by side; libcrypto takes DER.
        let size = (Int(unsafe EVP_PKEY_get_bits(key.pointer)) + 7) / 8
        guard signature.count == 2 * size,
            let der = try? Self.sequence(Array(signature[..<size]), Array(signature[size...]))
        else { return false }
        let digest = unsafe algorithm == .es256 ? EVP_sha256() : algorithm == .es384 ? EVP_sha384() : EVP_sha512()
        return unsafe key.isValid(der, of: message, digest: digest)
    }

    /// A SEQUENCE of two INTEGERs, which is the form of both an ECDSA signature and a PKCS#1 public key.
    private static func sequence(_ first: [UInt8], _ second: [UInt8]) throws -> [UInt8] {
        let pair = try unsafe LibCrypto.require(ECDSA_SIG_new())
        defer { unsafe ECDSA_SIG_free(pair) }
        try unsafe LibCrypto.check(
            ECDSA_SIG_set0(
                pair, BN_bin2bn(first, Int32(clamping: first.count), nil),
                BN_bin2bn(second, Int32(clamping: second.count), nil)))
        return try unsafe LibCrypto.encode { unsafe i2d_ECDSA_SIG(pair, $0) }
    }
}
