// What is agreed about a link before it begins: side, versions, certificates, protocols. Values only.

package struct TLSSettings: Sendable {
    package enum Side: Hashable, Sendable { case client, server }

    package enum Version: Hashable, Sendable { case tls12, tls13 }

    /// What a server asks of its clients. A client always asks its server for a certificate.
    package enum ClientCertificates: Hashable, Sendable { case required, optional, none }

    /// A certificate, the certificates between it and the authority, and its key. All PEM.
    package struct Identity: Sendable {
        package let certificates: [UInt8]
        package let key: [UInt8]

        package init(certificates: [UInt8], key: [UInt8]) {
            self.certificates = certificates
            self.key = key
        }
    }

    package var side: Side
    package var leastVersion = Version.tls13
    /// ALPN names, the preferred first. Without any, none is negotiated.
    package var protocols: [String]
    /// Required of a server.
    package var identity: Identity?
    /// PEM of the authorities that certificates of the other side are checked against.
    package var authorities: [UInt8]
    /// Whether the CAs of this host are trusted, too. Without it nothing but `authorities` is.
    package var trustsSystemCAs = false
    /// Whether issuers of `identity` among `authorities` are sent with it. OpenSSL verifies that chain for each handshake,
    /// and the peer parses it.
    package var sendsAuthorities = true
    package var clientCertificates = ClientCertificates.required
    /// For a server: one of `protocols` whose clients are not asked for a certificate.
    package var anonymousProtocol: String?
    /// False for a client that sends nothing secret, and checks by other means what it is told.
    package var verifiesServer = true
    /// Seconds since 1970 at which certificates are checked; nil: now.
    package var checkedAt: Int64?

    package init(side: Side, protocols: [String], identity: Identity?, authorities: [UInt8]) {
        self.side = side
        self.protocols = protocols
        self.identity = identity
        self.authorities = authorities
    }

    /// Between nodes: TLS 1.3, certificates on both sides, HTTP/2.
    package static func peers(_ side: Side, identity: Identity?, authorities: [UInt8]) -> TLSSettings {
        TLSSettings(side: side, protocols: ["h2"], identity: identity, authorities: authorities)
    }

    /// The ALPN name of HTTP/2 between a node and a host that has a join token and no certificate yet.
    package static let joinProtocol = "weft-join/1"

    /// For docker, skopeo and people: old versions and HTTP/1.1 too, certificates of clients only where they have one.
    package static func registry(identity: Identity, authorities: [UInt8] = []) -> TLSSettings {
        var settings = TLSSettings(
            side: .server, protocols: ["h2", "http/1.1"], identity: identity, authorities: authorities)
        settings.leastVersion = .tls12
        settings.clientCertificates = authorities.isEmpty ? .none : .optional
        return settings
    }
}

/// Whom a client expects at the other end.
package enum TLSPeerName: Hashable, Sendable {
    /// A name in the certificate's DNS names; sent to the server (SNI), too.
    case dns(String)
    /// An address in the certificate's IP addresses.
    case address(String)
    /// A server of another program. Its certificate has the address that was connected to or, if one was resolved, the
    /// name; a certificate without alternative names may have that as its common name.
    case server(name: String?, address: String)
    /// Any server with a certificate of the trusted CAs. The caller checks whom it names.
    case unnamed
}
