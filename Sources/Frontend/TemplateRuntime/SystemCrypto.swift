// The cryptography of templates, by libcrypto.
import COpenSSL
import Digests
import PKI
import Templates

// Safety: a cipher context is freed by the function that made it; output buffers have the size that libcrypto documents.

struct SystemCrypto: TemplateCrypto {
    /// scrypt needs 128 * n * r bytes and a little more; libcrypto's default limit is 32 MiB.
    private static let scryptBytesMax: UInt64 = 64 << 20

    func aes(_ blocks: [UInt8], key: [UInt8], iv: [UInt8], encrypts: Bool) throws(FunctionFailure) -> [UInt8] {
        precondition(key.count == 32 && iv.count == 16)
        return try explained {
            let context = try unsafe LibCrypto.require(EVP_CIPHER_CTX_new())
            defer { unsafe EVP_CIPHER_CTX_free(context) }
            try unsafe LibCrypto.check(EVP_CipherInit_ex(context, EVP_aes_256_cbc(), nil, key, iv, encrypts ? 1 : 0))
            try unsafe LibCrypto.check(EVP_CIPHER_CTX_set_padding(context, 0))
            var output = [UInt8](repeating: 0, count: blocks.count + iv.count)
            var count: Int32 = 0
            try unsafe LibCrypto.check(
                EVP_CipherUpdate(context, &output, &count, blocks, Int32(clamping: blocks.count)))
            return Array(output.prefix(Int(count)))
        }
    }

    func bcrypt(_ password: [UInt8], cost: Int, salt: [UInt8]) throws(FunctionFailure) -> String {
        try LibCrypt.bcrypt(password, cost: cost, salt: salt)
    }

    func scrypt(_ password: [UInt8], salt: [UInt8], n: Int, r: Int, p: Int) throws(FunctionFailure) -> [UInt8] {
        try explained {
            var key = [UInt8](repeating: 0, count: 64)
            try unsafe LibCrypto.check(
                EVP_PBE_scrypt(
                    password.map { CChar(truncatingIfNeeded: $0) }, password.count, salt, salt.count, UInt64(n),
                    UInt64(r),
                    UInt64(p), Self.scryptBytesMax, &key, 64))
            return key
        }
    }

    func hmacSHA256(_ message: [UInt8], key: [UInt8]) -> [UInt8] { HashAlgorithm.sha256.hmac(message, key: key) }

    func newKey(_ kind: TemplateKeyKind) throws(FunctionFailure) -> String {
        try explained {
            switch kind {
            case .rsa(let bits): try PrivateKey.rsa(bits: bits).pem()
            case .dsa: try PrivateKey.dsa().pem()
            case .ecdsa: try PrivateKey.p256().pem()
            case .ed25519: try PrivateKey.ed25519().pem()
            }
        }
    }

    func check(_ pair: TemplateCertificate) throws(FunctionFailure) {
        try explained {
            try CertificateProfile.checkCertificate(pem: pair.certificate)
            _ = try PrivateKey(pem: pair.key)
        }
    }

    func issue(_ request: TemplateCertificate.Request) throws(FunctionFailure) -> TemplateCertificate {
        try explained {
            let key = try PrivateKey(pem: request.key)
            let profile = try CertificateProfile(
                commonName: request.commonName, dnsNames: request.dnsNames, addresses: request.addresses,
                isCA: request.isCA)
            let certificate = try profile.issue(
                for: key, issuer: request.issuer.map { ($0.certificate, try PrivateKey(pem: $0.key)) },
                serial: request.serial, notBefore: request.notBefore, notAfter: request.notAfter)
            return TemplateCertificate(certificate: certificate, key: try key.pem())
        }
    }

    private func explained<Value>(_ body: () throws -> Value) throws(FunctionFailure) -> Value {
        do { return try body() } catch { throw FunctionFailure("\(error).") }
    }
}
