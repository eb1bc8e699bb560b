// A bearer token that lets its holder see what one client may see. Every node can verify it without asking another.
import BuildRecords
import GoCompat
package import PKI
import PeerConnections
package import RPC

/// `weft-view1.EXPIRY.CERTIFICATE.SIGNATURE`: Unix seconds, the client's certificate, and its key's signature of all before.
package enum ViewerToken {
    /// Nothing else that a mesh key signs begins so.
    private static let prefix = "weft-view1"

    package static func sign(_ certificate: [UInt8], with key: NodeKey, until expiry: Int64) throws -> String {
        let claim = "\(prefix).\(expiry).\(Base64.encode(certificate))"
        return claim + "." + Base64.encode(try key.sign(Array(claim.utf8)))
    }

    /// Throws `RecordDenial`.
    ///
    /// - Parameter revocation: why a certificate counts no more.
    package static func verify(
        _ token: String, authority: AuthorityCertificate, now: Int64, revocation: ([UInt8]) -> String?
    ) async throws -> PeerIdentity {
        let parts = token.split(separator: ".", maxSplits: 4, omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 4, parts[0] == prefix, let expiry = Int64(parts[1]),
            let certificate = Base64.decode(parts[2].utf8, padding: .atLeast),
            let signature = Base64.decode(parts[3].utf8, padding: .atLeast),
            let peer = try? CertifiedPeer(der: certificate),
            NodeKey.verify(
                signature, of: Array(parts.dropLast().joined(separator: ".").utf8), by: peer.publicKey)
        else { throw RecordDenial(description: "the token is incomplete, or is not a dashboard token") }
        guard now <= expiry else { throw RecordDenial(description: "the token has expired") }
        if let problem = try await authority.problem(certificate, now: now) ?? revocation(certificate) {
            throw RecordDenial(description: "the token's certificate is not accepted: \(problem)")
        }
        return PeerIdentity(peer).asClient
    }
}
