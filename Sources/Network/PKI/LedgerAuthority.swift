// The ledger's own authority: its certificates let etcd's members and their nodes speak to each other, and exist on voters
// only.
package import SystemPackage

/// Apart from the mesh's: a node that is no voter has nothing that etcd believes. P-256: the etcd client of older
/// versions of weft refuses Ed25519 in certificates.
package struct LedgerAuthority: Sendable {
    package static let certificateFileName = "ledger-authority.pem"
    package static let keyFileName = "ledger-authority.key"
    /// Seconds. etcd reads its files again with each handshake: a renewed one needs no restart.
    package static let leafLifetime: Int64 = 365 * MeshAuthority.day

    private let certificate: Certificate
    private let key: Key
    package let pem: String
    /// Unix seconds.
    package let notAfter: Int64

    /// A new authority. `now`: Unix seconds.
    package static func create(name: String, now: Int64) throws(AuthorityError) -> Self {
        try MeshName.check(name)
        do {
            let key = try Key.newP256()
            return Self(
                certificate: try CertificateShape.authority(named: "weft ledger \(name)", key: key, now: now), key: key)
        } catch { throw Self.failure(error, name) }
    }

    private init(certificate: Certificate, key: Key) {
        self.certificate = certificate
        self.key = key
        pem = certificate.pem
        notAfter = certificate.validity.last
    }

    /// The authority of `folder`; nil where there is none. Its key must belong to its certificate.
    package init?(folder: FilePath) throws(AuthorityError) {
        let path = folder.appending(Self.certificateFileName)
        let keyPath = folder.appending(Self.keyFileName)
        guard let text = try CertificateFiles.readIfPresent(path) else { return nil }
        guard let certificate = try PEMCertificates.read(text, what: path.string).first else {
            throw .unreadable(what: path.string, why: "it contains no certificate")
        }
        guard let key = try? Key.privateKey(pem: CertificateFiles.readKey(keyPath)), key.kind == .p256,
            certificate.publicKey.hasPublicKey(of: key)
        else { throw .unfit(what: keyPath.string, why: "it is not the key of \(path)") }
        self.init(certificate: certificate, key: key)
    }

    package func write(to folder: FilePath, replaces: Bool) throws(AuthorityError) {
        let keyPEM: String
        do { keyPEM = try key.privatePEM() } catch { throw .unfit(what: "the key", why: "it can't be written") }
        try CertificateFiles.write(keyPEM, to: folder.appending(Self.keyFileName), isSecret: true, replaces: replaces)
        try CertificateFiles.write(
            pem, to: folder.appending(Self.certificateFileName), isSecret: false, replaces: replaces)
    }

    /// Puts a voter's key, its certificate and the authority's into its folder, in place of those that are there.
    /// - Parameter now: Unix seconds.
    package func issue(
        to voter: CertificateSubject, in folder: FilePath, now: Int64
    ) throws(AuthorityError) -> LedgerFile {
        guard now <= notAfter else { throw .authorityEnded(name: "weft ledger") }
        let (pem, keyPEM): (String, String)
        do {
            let owner = try Key.newP256()
            keyPEM = try owner.privatePEM()
            pem = try sign(voter, owner, now: now)
        } catch { throw Self.failure(error, voter.name) }
        try CertificateFiles.makeFolder(folder)
        try CertificateFiles.write(keyPEM, to: folder.appending(LedgerFile.keyName), isSecret: true, replaces: true)
        try CertificateFiles.write(pem, to: folder.appending(LedgerFile.name), isSecret: false, replaces: true)
        try CertificateFiles.write(
            self.pem, to: folder.appending(Self.certificateFileName), isSecret: false, replaces: true)
        return try LedgerFile(pem: pem, what: "the certificate of `\(voter.name)`")
    }

    /// The certificate, as PEM, for the key of a `LedgerKeyRequest`. Names and addresses are taken from `voter` alone.
    package func issue(to voter: CertificateSubject, request der: [UInt8], now: Int64) throws(AuthorityError) -> String
    {
        guard now <= notAfter else { throw .authorityEnded(name: "weft ledger") }
        guard der.count <= CertificateRequest.bytesMax, let request = try? SigningRequest(der: der),
            request.publicKey.kind == .p256, request.isSignedByItsKey
        else { throw .unfit(what: "the ledger certificate request", why: "it is not signed with its own P-256 key") }
        do { return try sign(voter, request.publicKey, now: now) } catch { throw Self.failure(error, voter.name) }
    }

    private func sign(_ voter: CertificateSubject, _ owner: Key, now: Int64) throws -> String {
        try Certificate.signed(
            by: key, issuer: certificate.subject, subject: DistinguishedName(commonName: voter.name),
            publicKey: owner, serial: LedgerCRL.serial(ofVoter: voter.name),
            validity: CertificateTime(from: now, seconds: Self.leafLifetime).ending(noLaterThan: notAfter),
            extensions: CertificateShape.voter(voter.addresses, key: owner, authority: certificate)
        ).pem
    }

    private static func failure(_ error: any Error, _ name: String) -> AuthorityError {
        error as? AuthorityError ?? .unfit(what: "`\(name)`", why: "no certificate can be issued for it: \(error)")
    }
}

/// A voter's new key for the ledger, and the request (PKCS#10) that is sent in its place.
package struct LedgerKeyRequest: Sendable {
    package let keyPEM: String
    package let der: [UInt8]

    package init(_ voter: CertificateSubject) throws(AuthorityError) {
        do {
            let key = try Key.newP256()
            keyPEM = try key.privatePEM()
            der = try SigningRequest.signed(
                by: key, subject: DistinguishedName(commonName: voter.name),
                asking: .alternativeNames(SubjectNames.names(of: voter)))
        } catch { throw .unfit(what: "the ledger request of `\(voter.name)`", why: "it can't be created: \(error)") }
    }
}

/// A voter's certificate of the ledger, as it lies in its folder.
package struct LedgerFile: Sendable {
    package static let name = "ledger.pem"
    package static let keyName = "ledger.key"

    /// Unix seconds.
    package let notAfter: Int64

    init(pem: String, what: String) throws(AuthorityError) {
        guard let first = try PEMCertificates.read(pem, what: what).first else {
            throw .unreadable(what: what, why: "it contains no certificate")
        }
        notAfter = first.validity.last
    }

    /// Nil where there is none.
    package init?(folder: FilePath) throws(AuthorityError) {
        try self.init(path: folder.appending(Self.name))
    }

    /// Nil if there is no such file.
    package init?(path: FilePath) throws(AuthorityError) {
        guard let text = try CertificateFiles.readIfPresent(path) else { return nil }
        try self.init(pem: text, what: path.string)
    }
}
