// A private key for other uses than the mesh: of any common algorithm, read and written in the PEM forms of Go.
import COpenSSL

package struct PrivateKey {
    let key: Key

    /// The algorithms that have a PEM label of their own; the others are written as PKCS#8.
    private static let labels = [
        EVP_PKEY_RSA: "RSA PRIVATE KEY", EVP_PKEY_DSA: "DSA PRIVATE KEY", EVP_PKEY_EC: "EC PRIVATE KEY",
    ]

    private init(_ key: Key) { self.key = key }

    package static func rsa(bits: Int) throws -> Self { Self(try Key.generate("RSA", rsaBits: bits)) }
    package static func dsa() throws -> Self { Self(try Key.newDSA()) }
    package static func p256() throws -> Self { Self(try Key.newP256()) }
    package static func ed25519() throws -> Self { Self(try Key.newEd25519()) }

    /// The first document of `pem`, which must not be encrypted.
    package init(pem: String) throws {
        defer { LibCrypto.clearErrors() }
        guard let document = PEMDocument.first(in: pem) else { throw CryptoFailure("the private key is not PEM") }
        guard document.label == Key.pkcs8Label || Self.labels.values.contains(document.label),
            let pointer = try? unsafe LibCrypto.decode(document.der, { unsafe d2i_AutoPrivateKey(nil, $0, $1) })
        else { throw CryptoFailure("the PEM block \(document.label) is not an unencrypted private key") }
        key = unsafe Key(owning: pointer)
    }

    package func pem() throws -> String {
        guard let label = Self.labels[unsafe EVP_PKEY_get_base_id(key.pointer)] else { return try key.privatePEM() }
        return PEMDocument(label: label, der: try unsafe LibCrypto.encode { unsafe i2d_PrivateKey(key.pointer, $0) })
            .text
    }

    /// RFC 5280, section 4.2.1.2, method 1.
    func identifier() throws -> [UInt8] {
        var info: OpaquePointer?
        try unsafe LibCrypto.check(X509_PUBKEY_set(&info, key.pointer))
        defer { unsafe X509_PUBKEY_free(info) }
        var bits: UnsafePointer<UInt8>?
        var count: Int32 = 0
        try unsafe LibCrypto.check(X509_PUBKEY_get0_param(nil, &bits, &count, nil, info))
        var digest = [UInt8](repeating: 0, count: Int(SHA_DIGEST_LENGTH))
        try unsafe LibCrypto.check(EVP_Digest(bits, Int(count), &digest, nil, EVP_sha1(), nil))
        return digest
    }
}
