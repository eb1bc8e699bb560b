// Certificates of a node or client from disk: what TLS, signatures and rights are made of; read again when they change.
import CommandSupport
package import PKI
package import PeerConnections
package import Settings
import SystemPackage
package import TLS

package struct MeshFiles {
    package let certificate: String
    package let key: String
    package let authority: String
    package let denied: String?

    /// What one reading of the files gave.
    package struct Read {
        package let identity: TLSSettings.Identity
        package let authority: [UInt8]
        /// DER.
        package let leaf: [UInt8]
        package let peer: CertifiedPeer
        /// That of the certificate.
        package let key: NodeKey

        package func settings(_ side: TLSSettings.Side) -> TLSSettings {
            var settings = TLSSettings.peers(side, identity: identity, authorities: authority)
            // Every peer has the mesh's CA.
            settings.sendsAuthorities = false
            return settings
        }
    }

    package func read() throws -> Read {
        let pair = try PeerFiles(certificate: FilePath(certificate), key: FilePath(key)).readPair()
        return Read(
            identity: TLSSettings.Identity(certificates: Array(pair.pem.utf8), key: Array(try pair.key.pem().utf8)),
            authority: Array(try CertificateFiles.read(FilePath(authority)).utf8), leaf: pair.certificate.leafDER,
            peer: pair.certificate.leaf, key: pair.key)
    }

    /// Throws where the certificate is another one's.
    package func read(ofNode name: String) throws -> Read {
        let read = try read()
        guard read.peer.role == .node, read.peer.name == name else {
            throw UsageError(
                "\(certificate) is for the \(read.peer.role.rawValue) `\(read.peer.name)`, but `name` in the config is "
                    + "`\(name)`")
        }
        return read
    }

    /// Throws where the certificate is not good for builds as the config wants them.
    package func read(for settings: ClientSettings) throws -> Read {
        let read = try read()
        try check(read.peer, for: settings)
        return read
    }

    func check(_ peer: CertifiedPeer, for settings: ClientSettings) throws {
        guard peer.classes.contains(settings.buildClass) else {
            throw UsageError(
                "`class` in the mesh config is `\(settings.buildClass)`, but the classes of \(certificate) are: "
                    + (peer.classes.isEmpty ? "none" : peer.classes.joined(separator: ", ")))
        }
        guard peer.validity(at: Clock.seconds) != .expired else {
            guard !settings.isFromEnvironment else {
                throw UsageError("the certificate of \(peer.name) has expired; " + MeshIdentity.advice(peer))
            }
            throw UsageError(
                "\(certificate) has expired: run `weft ca renew \(peer.name)` on the host with the CA key")
        }
    }

    /// No file, or none in the config: this host denies nobody by itself.
    package func readDenied(into peers: DeniedPeers) throws {
        guard let denied else { return }
        try peers.read(try CertificateFiles.readIfPresent(FilePath(denied)) ?? "", from: denied)
    }

    /// Files whose change has to be followed.
    package var paths: [String] { [certificate, key, authority] + (denied.map { [$0] } ?? []) }
}

extension MeshFiles {
    package init(_ tls: TLSFiles) {
        self.init(certificate: tls.certificate, key: tls.key, authority: tls.authority, denied: tls.denied)
    }
}

extension ClientSettings {
    package var tls: TLSFiles { TLSFiles(certificate: certificate, key: key, authority: authority) }
}
