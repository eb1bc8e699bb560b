// Ed25519 keys: sign and verify records, keep a private key in PEM.
package import SystemPackage

package struct NodeKey: Sendable {
    package static let signatureBytes = 64

    let certificateKey: Key
    /// 32 bytes.
    package var publicKey: [UInt8] { certificateKey.publicBytes }

    /// A new one, from the system's randomness.
    package init() {
        do { certificateKey = try Key.newEd25519() } catch {
            preconditionFailure("libcrypto can't generate an Ed25519 key: \(error)")
        }
    }

    /// PKCS#8, as `openssl genpkey -algorithm ed25519` writes it.
    /// - Parameter what: the file's name, for errors; nothing of the key is ever in one.
    package init(pem: String, what: String = "the key") throws(AuthorityError) {
        guard let key = try? Key.privateKey(pem: pem), key.kind == .ed25519 else {
            throw .unreadable(what: what, why: "it is not an Ed25519 key in PEM (PKCS#8)")
        }
        certificateKey = key
    }

    /// Refuses a file that everybody on the host may open.
    package init(file path: FilePath) throws(AuthorityError) {
        let text = try CertificateFiles.readKey(path)
        try self.init(pem: text, what: path.string)
    }

    /// 64 bytes (RFC 8032).
    package func sign(_ bytes: [UInt8]) throws(AuthorityError) -> [UInt8] {
        do { return try certificateKey.sign(bytes) } catch { throw .unfit(what: "the key", why: "it can't sign") }
    }

    /// False for anything that is not a signature of these bytes by this key, whatever its length.
    package static func verify(_ signature: [UInt8], of bytes: [UInt8], by publicKey: [UInt8]) -> Bool {
        guard signature.count == signatureBytes, let key = try? Key.ed25519(publicBytes: publicKey) else {
            return false
        }
        return key.isValid(signature, of: bytes)
    }

    /// PKCS#8. To be written to a file of mode 0600 and nowhere else.
    package func pem() throws(AuthorityError) -> String {
        do { return try certificateKey.privatePEM() } catch {
            throw .unfit(what: "the key", why: "it can't be written")
        }
    }
}
