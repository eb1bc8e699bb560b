// What a joining host and the first node say to each other, as JSON over `TLSSettings.joinProtocol`.
import Digests
import PKI
package import TLS

enum JoinPath {
    /// Asked over a connection that is not verified yet, so the query holds no secret.
    static let authority = "/weft/join/authority"
    static let probe = "/weft/join/probe"
    static let enroll = "/weft/join/enroll"
    static let move = "/weft/join/move"
    /// Like `authority`, but only nodes with `login` have it.
    static let loginAuthority = "/weft/login/authority"
    static let loginStanding = "/weft/login/standing"
    static let login = "/weft/login"
    static let requestBytesMax = 64 << 10
    static let responseBytesMax = 1 << 20
}

struct AuthorityQuery: Codable {
    let fingerprint: String
}

struct AuthorityResponse: Codable {
    /// PEM.
    let authority: String
    /// The address that the query came from.
    let caller: String

    /// Nil unless the certificate has this fingerprint: the connection that brought it was not verified.
    func certificate(pinnedBy fingerprint: String) -> AuthorityCertificate? {
        (try? AuthorityCertificate(pem: authority)).flatMap { $0.fingerprint == fingerprint ? $0 : nil }
    }
}

/// Asks the first node to connect to the joining one. It needs the token of a node or voter, and does not use it up.
struct ProbeRequest: Codable {
    let token: String
    let host: String
    let port: Int
    let ledgerPort: Int?
    /// PEM: the issuer of the certificate that the host presents there.
    let authority: String
}

struct ProbeResponse: Codable {
    /// Ports at which the joining host did not answer.
    let closed: [Int]
}

struct EnrollRequest: Codable {
    let token: String
    /// PKCS#10 in hexadecimal: the name, a node's address, and the public key. Role and classes come from the token.
    let request: String
    /// False: a name that is in use gets a number, and a token's own name takes its place.
    let isNameFixed: Bool
    /// A node's peer address, `HOST:PORT`.
    let address: String?
    /// A voter's request for its certificate of the ledger.
    let ledgerRequest: String?
    /// Of a node that joins again and keeps its name.
    var previous: Previous?

    /// In hexadecimal: its certificate, which may have expired, and the signature of `request` with that key.
    struct Previous: Codable {
        let certificate: String
        let proof: String

        init(_ pair: PeerPair, signing request: CertificateRequest) throws {
            certificate = Hexadecimal.text(pair.certificate.leafDER)
            proof = Hexadecimal.text(try request.proof(by: pair.key))
        }

        /// Nil unless that is a node's certificate of this CA, whose key has signed `request`.
        func peer(proving request: CertificateRequest, by authority: AuthorityCertificate) -> CertifiedPeer? {
            guard let der = Hexadecimal.bytes(certificate), let old = try? CertifiedPeer(der: der),
                authority.hasSigned(der),
                old.role == .node, request.isProven(by: Hexadecimal.bytes(proof) ?? [], of: old)
            else { return nil }
            return old
        }
    }
}

/// A node asks for a certificate for the address that this request comes from.
struct MoveRequest: Codable {
    /// PKCS#10 in hexadecimal, with that address and a new key.
    let request: String
    let previous: EnrollRequest.Previous
}

struct MoveResponse: Codable {
    /// PEM, followed by the CA's.
    let certificate: String
}

package struct EnrollResponse: Codable, Sendable {
    package struct Ledger: Codable, Sendable {
        package let certificate: String
        package let authority: String
    }

    /// PEM, followed by the CA's.
    package let certificate: String
    /// Only for a voter.
    package let ledger: Ledger?
    /// Peer addresses of running nodes.
    package let nodes: [String]
    /// Only for a node: `SharedConfig` of the first node.
    package let config: [String: String]
    /// The token is a pool token.
    package var isPool = false
}

extension TLSSettings {
    /// For a node's peers listener: hosts without a certificate may connect, only to join or log in.
    package func acceptingTokens(_ accepts: Bool) -> Self {
        guard accepts else { return self }
        var settings = self
        settings.protocols.append(Self.joinProtocol)
        settings.anonymousProtocol = Self.joinProtocol
        return settings
    }
}
