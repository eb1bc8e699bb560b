// Whom a peer's certificate names: the value that rights hang on, read strictly.
import Digests
import Synchronization

/// Says nothing about who signed it: TLS or `AuthorityCertificate` has checked that.
package struct CertifiedPeer: Hashable, Sendable {
    package enum Validity: Hashable, Sendable { case valid, notYet, expired }

    /// Bytes of a certificate in DER.
    package static let bytesMax = 16 << 10

    /// By DER. A node reads the peer's certificate for each request, and libcrypto's parser is slow.
    private static let cache = Mutex<[[UInt8]: CertifiedPeer]>([:])
    private static let cacheCountMax = 512

    package let subject: CertificateSubject
    /// Unix seconds; the certificate is valid from this one on.
    package let notBefore: Int64
    /// Unix seconds; the last one in which it is valid.
    package let notAfter: Int64
    /// Ed25519, 32 bytes.
    package let publicKey: [UInt8]
    /// Lower-case hexadecimal digits, two a byte.
    package let serial: String
    /// SHA-256 of the certificate in DER, lower-case hexadecimal.
    package let fingerprint: String

    package var name: String { subject.name }
    package var role: PeerRole { subject.role }
    package var classes: [String] { subject.classes }
    /// `NAME:LINEAGE`: all that `DenyList` needs to tell whether the certificate is revoked.
    package var actor: String { name + ":" + CertificateShape.lineage(of: serial) }

    package var dnsNames: [String] {
        subject.addresses.compactMap { if case .dns(let name) = $0 { name } else { nil } }
    }

    /// As text.
    package var ipAddresses: [String] {
        subject.addresses.compactMap { if case .ip = $0 { $0.description } else { nil } }
    }

    /// - Parameter der: the certificate as TLS hands it over.
    package init(der: [UInt8], what: String = "the peer's certificate") throws(AuthorityError) {
        guard der.count <= Self.bytesMax else {
            throw .unreadable(what: what, why: "it is longer than \(Self.bytesMax) bytes")
        }
        if let cached = Self.cache.withLock({ $0[der] }) {
            self = cached
            return
        }
        let certificate: Certificate
        do { certificate = try Certificate(der: der) } catch {
            throw .unreadable(what: what, why: "it is not an X.509 certificate in DER")
        }
        let peer = try Self(certificate, what: what)
        Self.cache.withLock { cache in
            if cache.count >= Self.cacheCountMax { cache.removeAll() }
            cache[der] = peer
        }
        self = peer
    }

    init(_ certificate: Certificate, what: String) throws(AuthorityError) {
        guard certificate.version == 3 else { throw .unfit(what: what, why: "it is not X.509 version 3") }
        guard certificate.publicKey.kind == .ed25519, certificate.signatureAlgorithm == .ed25519 else {
            throw .unfit(what: what, why: "its key or signature is not Ed25519")
        }
        subject = try Self.subject(of: certificate, what: what)
        notBefore = certificate.validity.first
        notAfter = certificate.validity.last
        publicKey = certificate.publicKey.publicBytes
        serial = Hexadecimal.text(certificate.serial)
        fingerprint = certificate.fingerprint
        guard notBefore <= notAfter else { throw .unfit(what: what, why: "it expires before it becomes valid") }
    }

    private static func subject(
        of certificate: Certificate, what: String
    ) throws(AuthorityError) -> CertificateSubject {
        guard let common = certificate.subject.onlyCommonName else {
            throw .unfit(what: what, why: "its subject is not one common name")
        }
        do {
            guard let names = try certificate.extensions.alternativeNames else {
                throw AuthorityError.unfit(what: what, why: "it names no node or client")
            }
            let subject = try SubjectNames.subject(of: names, common: common, what: what)
            if let why = try CertificateShape.problem(certificate.extensions, role: subject.role) {
                throw AuthorityError.unfit(what: what, why: why)
            }
            return subject
        } catch let error as AuthorityError { throw error } catch {
            throw .unreadable(what: what, why: "an extension is malformed")
        }
    }

    /// Whether the certificate with that serial number is this one, or was renewed to it or from it.
    package func isOfLineage(_ serial: String) -> Bool {
        CertificateShape.lineage(of: serial) == CertificateShape.lineage(of: self.serial)
    }

    /// Seconds that it was issued for; the slack before its making is no part of them.
    package var lifetime: Int64 { max(1, notAfter - notBefore - CertificateTime.slack) }

    /// - Parameter now: Unix seconds.
    package func validity(at now: Int64) -> Validity {
        now < notBefore ? .notYet : now > notAfter ? .expired : .valid
    }

    /// Two thirds of its life are over, so that a third is left for tries.
    package func needsRenewal(_ now: Int64) -> Bool { now >= notBefore + (notAfter - notBefore) / 3 * 2 }
}
