// Who gets a new certificate for an old one: a pure rule, so that no link decides it on its own.

package enum RenewalRule {
    package enum Decision: Equatable, Sendable {
        /// Issue one for this subject and the request's key.
        case grant(CertificateSubject)
        /// Why not, for people.
        case refuse(String)
    }

    /// - Parameters:
    ///   - peer: whom the certificate names that is to be followed; its authority's signature was checked.
    ///   - proof: by that certificate's key. Who has only an older one, as a thief may, gets nothing of this one's lineage.
    ///   - isListed: whether the config lets this client renew, and with it who stole its key, until it is denied.
    ///   - now: Unix seconds.
    package static func decide(
        _ request: CertificateRequest, from peer: CertifiedPeer, proof: [UInt8], denied: DenyList,
        isListed: Bool = false, now: Int64
    ) -> Decision {
        guard request.isProven(by: proof, of: peer) else {
            return .refuse("the requester does not have the key of that certificate of `\(peer.name)`")
        }
        if let reason = denied.isDenied(peer) { return .refuse("`\(peer.name)` is revoked: \(reason)") }
        switch peer.validity(at: now) {
        case .valid: break
        case .expired: return .refuse("the certificate of `\(peer.name)` has expired; issue one with `weft ca renew`")
        case .notYet: return .refuse("the certificate of `\(peer.name)` is not yet valid; check the clocks")
        }
        guard peer.subject.job == nil else { return .refuse("`\(peer.name)` is a CI job, which has to log in again") }
        guard peer.role == .node || isListed else {
            return .refuse("the client `\(peer.name)` is not in `tls.renews` on the node with the CA key")
        }
        if let difference = request.subject.difference(from: peer.subject) {
            return .refuse("\(difference); only `weft ca issue` can change a certificate's contents")
        }
        guard request.publicKey != peer.publicKey else {
            return .refuse("the key is unchanged; renewal requires a new key")
        }
        return .grant(peer.subject)
    }
}
