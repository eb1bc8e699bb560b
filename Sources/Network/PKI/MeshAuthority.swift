// The mesh's authority with its key: makes itself, and issues certificates to nodes and clients.
package import SystemPackage

package struct MeshAuthority: Sendable {
    package static let keyFileName = "authority.key"
    /// Seconds.
    package static let day: Int64 = 86_400
    /// Ten years, in seconds.
    package static let lifetime: Int64 = 3_650 * day

    package let certificate: AuthorityCertificate
    private let key: NodeKey

    /// A new authority. `now`: Unix seconds.
    package static func create(name: String, now: Int64) throws(AuthorityError) -> Self {
        try MeshName.check(name)
        let key = NodeKey()
        do {
            let made = try CertificateShape.authority(named: "weft mesh \(name)", key: key.certificateKey, now: now)
            return Self(certificate: try AuthorityCertificate(pem: made.pem), key: key)
        } catch { throw Self.failure(error, name) }
    }

    private init(certificate: AuthorityCertificate, key: NodeKey) {
        self.certificate = certificate
        self.key = key
    }

    /// The authority of `folder`. Its key must belong to its certificate.
    package init(folder: FilePath) throws(AuthorityError) {
        try self.init(
            certificate: folder.appending(AuthorityCertificate.fileName), key: folder.appending(Self.keyFileName))
    }

    package init(certificate path: FilePath, key keyPath: FilePath) throws(AuthorityError) {
        certificate = try AuthorityCertificate(file: path)
        key = try NodeKey(file: keyPath)
        guard certificate.certificate.publicKey.hasPublicKey(of: key.certificateKey) else {
            throw .unfit(what: keyPath.string, why: "it is not the key of \(path)")
        }
    }

    /// `authority.pem` and `authority.key`; neither is replaced unless `replaces`.
    package func write(to folder: FilePath, replaces: Bool) throws(AuthorityError) {
        try CertificateFiles.makeFolder(folder)
        let certificatePath = folder.appending(AuthorityCertificate.fileName)
        let keyPath = folder.appending(Self.keyFileName)
        for path in [certificatePath, keyPath] where !replaces && CertificateFiles.exists(path) {
            throw .exists(path: path.string)
        }
        try CertificateFiles.write(try key.pem(), to: keyPath, isSecret: true, replaces: replaces)
        try CertificateFiles.write(certificate.pem, to: certificatePath, isSecret: false, replaces: replaces)
    }

    /// Ed25519, 64 bytes. What is signed must not be taken for a certificate.
    func sign(_ message: [UInt8]) throws(AuthorityError) -> [UInt8] { try key.sign(message) }

    /// A certificate for the owner of `publicKey`.
    /// - Parameters:
    ///   - publicKey: Ed25519, 32 bytes.
    ///   - old: the certificate that this one renews, so that who denies one denies both.
    ///   - serialTag: as for `DenyList.serials(tagged:)`.
    ///   - seconds: how long from `now` on; never longer than the authority's own.
    ///   - now: Unix seconds.
    package func issue(
        _ subject: CertificateSubject, to publicKey: [UInt8], after old: CertifiedPeer? = nil, serialTag: [UInt8] = [],
        seconds: Int64,
        now: Int64
    ) throws(AuthorityError) -> IssuedCertificate {
        guard now <= certificate.notAfter else { throw .authorityEnded(name: certificate.name) }
        do {
            let owner = try Key.ed25519(publicBytes: publicKey)
            let issuer = certificate.certificate
            let made = try Certificate.signed(
                by: key.certificateKey, issuer: issuer.subject, subject: DistinguishedName(commonName: subject.name),
                publicKey: owner, serial: CertificateShape.serial(after: old?.serial, tag: serialTag),
                validity: CertificateTime(from: now, seconds: seconds).ending(noLaterThan: certificate.notAfter),
                extensions: CertificateShape.leaf(
                    subject.role, names: SubjectNames.names(of: subject), key: owner, authority: issuer))
            return IssuedCertificate(
                peer: try CertifiedPeer(made, what: "`\(subject.name)`"), der: made.der, pem: made.pem + certificate.pem
            )
        } catch { throw Self.failure(error, subject.name) }
    }

    /// A certificate as another node made it; it is of `authority`, for `key`, and says what `subject` does.
    package static func received(
        pem: String, for subject: CertificateSubject, key: NodeKey, by authority: AuthorityCertificate
    ) throws(AuthorityError) -> IssuedCertificate {
        let file = try CertificateFile(pem: pem, what: "the new certificate")
        guard authority.hasSigned(file.leafDER), file.leaf.publicKey == key.publicKey, file.leaf.subject == subject
        else {
            throw .unfit(what: "the new certificate", why: "it does not match the request")
        }
        return IssuedCertificate(peer: file.leaf, der: file.leafDER, pem: pem)
    }

    private static func failure(_ error: any Error, _ name: String) -> AuthorityError {
        error as? AuthorityError ?? .unfit(what: "`\(name)`", why: "no certificate can be issued for it: \(error)")
    }
}

package struct IssuedCertificate: Sendable {
    package let peer: CertifiedPeer
    package let der: [UInt8]
    /// The certificate, then its authority's.
    package let pem: String
}

extension PeerRole {
    /// Seconds that a certificate lasts unless something else is asked for.
    package var lifetime: Int64 {
        switch self {
        case .node: 30 * MeshAuthority.day
        case .client: MeshAuthority.day
        }
    }
}
