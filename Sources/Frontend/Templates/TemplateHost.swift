// What templates get from outside the evaluator: the clock, randomness, name resolution and cryptography.

package protocol TemplateHost: Sendable {
    var now: TemplateTime { get }
    /// From a cryptographically secure source: passwords and salts are made of it.
    func random() -> UInt64
    func addresses(of name: String) throws(FunctionFailure) -> [String]
    var crypto: any TemplateCrypto { get }
}

package protocol TemplateCrypto: Sendable {
    /// AES-256-CBC of whole blocks, without padding.
    func aes(_ blocks: [UInt8], key: [UInt8], iv: [UInt8], encrypts: Bool) throws(FunctionFailure) -> [UInt8]
    /// `$2a$COST$…`, with a salt of 16 bytes.
    func bcrypt(_ password: [UInt8], cost: Int, salt: [UInt8]) throws(FunctionFailure) -> String
    /// 64 bytes.
    func scrypt(_ password: [UInt8], salt: [UInt8], n: Int, r: Int, p: Int) throws(FunctionFailure) -> [UInt8]
    func hmacSHA256(_ message: [UInt8], key: [UInt8]) -> [UInt8]
    /// In PEM, like all keys and certificates here.
    func newKey(_ kind: TemplateKeyKind) throws(FunctionFailure) -> String
    /// Throws unless both parts can be parsed.
    func check(_ pair: TemplateCertificate) throws(FunctionFailure)
    func issue(_ request: TemplateCertificate.Request) throws(FunctionFailure) -> TemplateCertificate
}

package enum TemplateKeyKind: Sendable {
    case rsa(bits: Int)
    case dsa, ecdsa, ed25519
}

/// A certificate with its private key.
package struct TemplateCertificate: Sendable {
    package struct Request: Sendable {
        package let commonName: String
        package let addresses: [String]
        package let dnsNames: [String]
        package let isCA: Bool
        package let serial: [UInt8]
        /// Seconds since 1970.
        package let notBefore: Int
        package let notAfter: Int
        package let key: String
        /// Nil for a self-signed certificate.
        package let issuer: TemplateCertificate?
    }

    package let certificate: String
    package let key: String

    package init(certificate: String, key: String) {
        self.certificate = certificate
        self.key = key
    }
}

/// The host during one render, and the functions whose results have varied in it.
final class HostAccess {
    let host: any TemplateHost
    private var varied: Set<String> = []
    /// For the evaluator to take after a call, and to give its place.
    var warning: String?

    init(_ host: any TemplateHost) { self.host = host }

    /// Warns the first time for each function.
    func noteVarying(_ function: String, _ subject: String?) {
        guard varied.insert(function).inserted else { return }
        warning =
            (subject ?? "the result of `\(function)`") + " can change from run to run. That defeats the cache: "
            + "stages that depend on it are built again whenever it changes."
    }
}

extension TemplateCall {
    /// For a result that depends on more than the arguments: the user is warned.
    /// - Parameter subject: begins the warning, where the function's name does not explain it.
    func varyingHost(because subject: String? = nil) throws(FunctionFailure) -> any TemplateHost {
        access?.noteVarying(name, subject)
        return try host()
    }

    /// For a result that depends on the arguments alone.
    func crypto() throws(FunctionFailure) -> any TemplateCrypto { try host().crypto }

    private func host() throws(FunctionFailure) -> any TemplateHost {
        guard let access else { throw FunctionFailure("the function is not available here.") }
        return access.host
    }
}

extension TemplateHost {
    func randomBytes(_ count: Int) -> [UInt8] {
        var bytes: [UInt8] = []
        while bytes.count < count {
            let number = random()
            for shift in 0..<min(8, count - bytes.count) {
                bytes.append(UInt8(truncatingIfNeeded: number >> (8 * shift)))
            }
        }
        return bytes
    }

    /// Uniform in `0..<count`.
    func random(below count: UInt) -> UInt {
        var generator = HostGenerator(host: self)
        return generator.next(upperBound: count)
    }
}

struct HostGenerator: RandomNumberGenerator {
    let host: any TemplateHost

    func next() -> UInt64 { host.random() }
}
