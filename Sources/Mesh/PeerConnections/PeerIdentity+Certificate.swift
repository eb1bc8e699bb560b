// Whom a link or a request is from, as the certificate says that TLS has checked.
package import PKI
package import RPC

extension PeerIdentity {
    /// Throws for a certificate of this authority that is not one of weft's.
    package init(certificate: [UInt8]) throws { self.init(try CertifiedPeer(der: certificate)) }

    package init(_ peer: CertifiedPeer) {
        self.init(name: peer.name, role: peer.role == .node ? .node : .client, classes: peer.classes)
        scope = peer.subject.scope?.id ?? ""
        repository = peer.subject.scope?.repository ?? ""
        isJob = peer.subject.job != nil
        isServer = peer.subject.isServer
        actor = peer.actor
    }
}
