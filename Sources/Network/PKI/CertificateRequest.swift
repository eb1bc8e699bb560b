// A signed request for a certificate (PKCS#10): how a node asks for its next one over a link.

package struct CertificateRequest: Sendable {
    /// Bytes of a request in DER.
    package static let bytesMax = 16 << 10

    package let subject: CertificateSubject
    /// The new key, Ed25519, 32 bytes. Its owner signed the request.
    package let publicKey: [UInt8]
    package let der: [UInt8]

    /// For `subject` as it is in the present certificate.
    package init(_ subject: CertificateSubject, key: NodeKey) throws(AuthorityError) {
        self.subject = subject
        publicKey = key.publicKey
        do {
            der = try SigningRequest.signed(
                by: key.certificateKey, subject: DistinguishedName(commonName: subject.name),
                asking: .alternativeNames(SubjectNames.names(of: subject)))
        } catch { throw .unfit(what: "the request of `\(subject.name)`", why: "it can't be created: \(error)") }
    }

    /// Before what is signed: the same key signs results and a node's records, which never begin so.
    private static let purpose = "weft certificate request 1\n"

    private var signed: [UInt8] { Array(Self.purpose.utf8) + der }

    /// With the key of the certificate that is to be followed.
    package func proof(by old: NodeKey) throws(AuthorityError) -> [UInt8] { try old.sign(signed) }

    /// Whether `proof` was made with the key of that certificate.
    package func isProven(by proof: [UInt8], of peer: CertifiedPeer) -> Bool {
        NodeKey.verify(proof, of: signed, by: peer.publicKey)
    }

    /// As it came. Its signature was checked; whether it may be granted is `RenewalRule`'s to say.
    package init(der: [UInt8]) throws(AuthorityError) {
        let what = "the certificate request"
        guard der.count <= Self.bytesMax else {
            throw .unreadable(what: what, why: "it is longer than \(Self.bytesMax) bytes")
        }
        guard let request = try? SigningRequest(der: der) else {
            throw .unreadable(what: what, why: "it is not a PKCS#10 request in DER")
        }
        guard request.publicKey.kind == .ed25519, request.signatureAlgorithm == .ed25519 else {
            throw .unfit(what: what, why: "its key or signature is not Ed25519")
        }
        guard request.isSignedByItsKey else {
            throw .unfit(what: what, why: "it is not signed with its own key")
        }
        guard let common = request.subject.onlyCommonName, let asked = request.extensions, asked.all.count == 1,
            let names = try? asked.alternativeNames
        else { throw .unfit(what: what, why: "it requests something other than names") }
        subject = try SubjectNames.subject(of: names, common: common, what: what)
        publicKey = request.publicKey.publicBytes
        self.der = der
    }
}
