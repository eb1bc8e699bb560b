// A mesh's authority as everybody sees it: the certificate that all others are checked against.
package import SystemPackage

package struct AuthorityCertificate: Sendable {
    package static let fileName = "authority.pem"

    let certificate: Certificate
    package let pem: String
    /// `weft mesh NAME`.
    package let name: String
    /// Unix seconds.
    package let notBefore: Int64
    package let notAfter: Int64
    /// SHA-256 of the certificate in DER, lower-case hexadecimal.
    package let fingerprint: String

    package init(pem: String, what: String = fileName) throws(AuthorityError) {
        let all = try PEMCertificates.read(pem, what: what)
        guard let first = all.first, all.count == 1 else {
            throw .unfit(what: what, why: "it contains \(all.count) certificates, expected one")
        }
        try self.init(first, what: what)
    }

    package init(file path: FilePath) throws(AuthorityError) {
        try self.init(pem: try CertificateFiles.read(path), what: path.string)
    }

    init(_ certificate: Certificate, what: String) throws(AuthorityError) {
        self.certificate = certificate
        pem = certificate.pem
        fingerprint = certificate.fingerprint
        notBefore = certificate.validity.first
        notAfter = certificate.validity.last
        guard let name = certificate.subject.onlyCommonName, (try? certificate.extensions.isCA) == true,
            certificate.publicKey.kind == .ed25519, certificate.isSigned(by: certificate)
        else { throw .unfit(what: what, why: "it is not a mesh CA certificate") }
        self.name = name
    }

    /// Whether the mesh's authority signed `leaf`; its time is not looked at.
    package func hasSigned(_ leaf: [UInt8]) -> Bool {
        (try? Certificate(der: leaf))?.isSigned(by: certificate) ?? false
    }

    func hasSigned(_ message: [UInt8], as signature: [UInt8]) -> Bool {
        certificate.publicKey.isValid(signature, of: message)
    }

    /// Why nobody should believe `leaf`, by its chain and time; nil when it is good. Deny lists are not looked at.
    /// - Parameter now: Unix seconds.
    package func problem(_ leaf: [UInt8], now: Int64) async throws(AuthorityError) -> String? {
        let peer = try CertifiedPeer(der: leaf)
        guard let certificate = try? Certificate(der: leaf) else { return "it can't be read" }
        guard certificate.isSigned(by: self.certificate) else { return "it was not signed by `\(name)`" }
        guard now <= notAfter else { return "its CA certificate has expired" }
        guard now >= notBefore else { return "its CA certificate is not yet valid; check the clock" }
        switch peer.validity(at: now) {
        case .expired: return "it has expired"
        case .notYet: return "it is not yet valid; check the clock"
        case .valid: break
        }
        guard isSupportedChain(from: certificate) else { return "its chain is not valid" }
        do { try certificate.validatePath(to: self.certificate) } catch { return "its chain is not valid: \(error)" }
        return nil
    }

    /// What a mesh requires beyond libcrypto's path validation.
    private func isSupportedChain(from leaf: Certificate) -> Bool {
        typealias OID = CertificateExtension.OID
        let known: Set = [OID.basicConstraints, OID.keyUsage, OID.nameConstraints]
        guard certificate.version != 1,
            [leaf, certificate].allSatisfy({ $0.extensions.firstCritical(notIn: known) == nil }),
            leaf.subject != certificate.subject || !leaf.publicKey.hasPublicKey(of: certificate.publicKey)
        else { return false }
        do { return try certificate.extensions.nameConstraints?.contains(.other) != true } catch { return false }
    }
}

/// Certificates in PEM, one after the other.
enum PEMCertificates {
    /// Certificates of one file.
    static let countMax = 16

    static func read(_ text: String, what: String) throws(AuthorityError) -> [Certificate] {
        do {
            let all = try PEMDocument.all(in: text)
            // As in OpenSSL, a file may hold a key beside its certificates.
            let documents = all.filter { $0.label == Certificate.pemLabel }
            guard documents.count <= countMax else { throw Problem.many }
            guard all.isEmpty || !documents.isEmpty else { throw Problem.kind }
            return try documents.map { try Certificate(der: $0.der) }
        } catch {
            throw .unreadable(what: what, why: "it contains something other than PEM certificates")
        }
    }

    private enum Problem: Error { case many, kind }
}
