// The certificate revocation list with which etcd refuses former voters.
import COpenSSL
import Digests

// Safety: each object of libcrypto is freed by a `defer`, or belongs to the list once `add0` has taken it.

/// etcd revokes by serial number and the mesh by name, so all ledger certificates of one name have one serial number.
/// That departs from RFC 5280, section 4.1.2.2; only voters read these certificates.
package enum LedgerCRL {
    private static let serialBytes = 20

    static func serial(ofVoter name: String) -> [UInt8] {
        let digest = BlobDigest(of: Array("weft ledger \(name)".utf8))
        return [0x40] + (Hexadecimal.bytes(digest.hex) ?? []).prefix(serialBytes - 1)
    }

    /// A voter lacks the CA's key. etcd reads only the serial numbers (`checkCRL` in its listener_tls.go), so a throwaway
    /// key signs.
    package static func der(revoking names: [String]) throws -> [UInt8] {
        defer { LibCrypto.clearErrors() }
        let list = try unsafe LibCrypto.require(X509_CRL_new())
        defer { unsafe X509_CRL_free(list) }
        let time = try unsafe LibCrypto.require(ASN1_TIME_set(nil, 0))
        defer { unsafe ASN1_TIME_free(time) }
        try unsafe LibCrypto.check(X509_CRL_set_version(list, Int(X509_CRL_VERSION_2)))
        try unsafe DistinguishedName(commonName: "weft ledger").copy { unsafe X509_CRL_set_issuer_name(list, $0) }
        try unsafe LibCrypto.check(X509_CRL_set1_lastUpdate(list, time))
        for name in names {
            let number = try unsafe LibCrypto.string(serial(ofVoter: name), type: V_ASN1_INTEGER)
            defer { unsafe ASN1_STRING_free(number) }
            let entry = try unsafe LibCrypto.require(X509_REVOKED_new())
            do {
                try unsafe LibCrypto.check(X509_REVOKED_set_serialNumber(entry, number))
                try unsafe LibCrypto.check(X509_REVOKED_set_revocationDate(entry, time))
                try unsafe LibCrypto.check(X509_CRL_add0_revoked(list, entry))
            } catch {
                unsafe X509_REVOKED_free(entry)
                throw error
            }
        }
        let key = try Key.newP256()
        defer { withExtendedLifetime(key) {} }
        try unsafe LibCrypto.check(X509_CRL_sign(list, key.pointer, key.digest))
        return try unsafe LibCrypto.encode { unsafe i2d_X509_CRL(list, $0) }
    }
}
