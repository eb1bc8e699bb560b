// A node's or client's certificate and key as a pair of files: NAME.pem and NAME.key in one folder.
import Glibc
package import SystemPackage

package struct PeerFiles: Sendable {
    package let certificate: FilePath
    package let key: FilePath

    package init(folder: FilePath, name: String) {
        certificate = folder.appending("\(name).pem")
        key = folder.appending("\(name).key")
    }

    package init(certificate: FilePath, key: FilePath) {
        self.certificate = certificate
        self.key = key
    }

    /// The key of a certificate that is about to come.
    private var nextKey: FilePath { FilePath(key.string + ".next") }
    /// Builds of one host may renew their certificate at the same time.
    private var lock: FilePath { FilePath(key.string + ".lock") }

    /// Puts a new pair in the place of the one there. A process that is killed on the way leaves a pair that fits, or one
    /// that `settle` mends.
    package func renew(_ issued: IssuedCertificate, key nodeKey: NodeKey) throws(AuthorityError) {
        try CertificateFiles.locked(by: lock, ownedAs: key) { () throws(AuthorityError) in
            try CertificateFiles.write(
                try nodeKey.pem(), to: nextKey, isSecret: true, replaces: true, ownedAs: key)
            try CertificateFiles.write(issued.pem, to: certificate, isSecret: false, replaces: true)
            try CertificateFiles.move(nextKey, to: key)
        }
    }

    /// Ends what a killed process began with `renew`. Who may only read the files leaves that to others.
    package func settle() throws(AuthorityError) {
        guard CertificateFiles.exists(nextKey) else { return }
        do throws(AuthorityError) {
            try CertificateFiles.locked(by: lock, ownedAs: key) { () throws(AuthorityError) in
                // Whoever was at it has ended it.
                guard CertificateFiles.exists(nextKey) else { return }
                let isOfCertificate = try NodeKey(file: nextKey).publicKey == read().publicKey
                if isOfCertificate {
                    try CertificateFiles.move(nextKey, to: key)
                } else {
                    CertificateFiles.remove(nextKey)
                }
            }
        } catch {
            guard case .file(_, _, let code) = error, code == EACCES || code == EROFS else { throw error }
        }
    }

    /// The key first: a certificate without its key would be of no use, and a key waits for its certificate.
    package func write(_ issued: IssuedCertificate, key nodeKey: NodeKey, replaces: Bool) throws(AuthorityError) {
        try CertificateFiles.makeFolder(certificate.removingLastComponent())
        for path in [certificate, key] where !replaces && CertificateFiles.exists(path) {
            throw .exists(path: path.string)
        }
        try CertificateFiles.write(try nodeKey.pem(), to: key, isSecret: true, replaces: replaces)
        try CertificateFiles.write(issued.pem, to: certificate, isSecret: false, replaces: replaces)
    }

    /// The first certificate of the file.
    package func read() throws(AuthorityError) -> CertifiedPeer { try CertificateFile(certificate).leaf }

    /// Readings of a pair, in case others renew it between that of the certificate and that of the key.
    private static let readingsMax = 10

    /// The certificate and its key, which fit each other. A node's key that everybody may open is refused.
    package func readPair() throws(AuthorityError) -> PeerPair {
        for _ in 0..<Self.readingsMax {
            let pem = try CertificateFiles.read(certificate)
            let file = try CertificateFile(pem: pem, what: certificate.string)
            let text = try file.leaf.role == .node ? CertificateFiles.readKey(key) : CertificateFiles.read(key)
            let pair = PeerPair(pem: pem, certificate: file, key: try NodeKey(pem: text, what: key.string))
            if pair.key.publicKey == file.leaf.publicKey { return pair }
            try settle()
            CertificateFiles.pause()
        }
        throw .unfit(
            what: key.string, why: "it is not the key of \(certificate); `weft ca renew` creates a new pair")
    }
}

/// What lies in the files of a peer at one moment.
package struct PeerPair: Sendable {
    /// The certificate and those above it.
    package let pem: String
    package let certificate: CertificateFile
    package let key: NodeKey
}

/// What a PEM file of a peer holds: its own certificate, and those above it.
package struct CertificateFile: Sendable {
    package let leaf: CertifiedPeer
    package let leafDER: [UInt8]
    /// The certificates above the first, as PEM.
    package let above: [String]

    package init(_ path: FilePath) throws(AuthorityError) {
        try self.init(pem: try CertificateFiles.read(path), what: path.string)
    }

    package init(pem: String, what: String) throws(AuthorityError) {
        let all = try PEMCertificates.read(pem, what: what)
        guard let first = all.first else { throw .unreadable(what: what, why: "it contains no certificate") }
        leaf = try CertifiedPeer(first, what: what)
        leafDER = first.der
        above = all.dropFirst().map(\.pem)
    }
}
