// The algorithms that a certificate or request may be signed with.
import COpenSSL

enum SignatureAlgorithm {
    case ed25519, ecdsa, rsa

    /// Throws for any other, and for parameters or a signature that the algorithm does not have.
    init(_ identifier: UnsafePointer<X509_ALGOR>?, signature: UnsafePointer<ASN1_BIT_STRING>?) throws {
        let identifier = try unsafe LibCrypto.require(identifier).pointee
        let nid = unsafe OBJ_obj2nid(identifier.algorithm)
        let parameter = unsafe identifier.parameter?.pointee.type
        let unusedBits = try unsafe LibCrypto.require(signature).pointee.flags & 7
        let bytes = unsafe LibCrypto.bytes(signature)
        switch nid {
        case NID_ED25519 where parameter == nil && unusedBits == 0:
            self = .ed25519
        case NID_ecdsa_with_SHA256, NID_ecdsa_with_SHA384, NID_ecdsa_with_SHA512:
            guard parameter == nil else { throw CryptoFailure("ECDSA has no parameters") }
            try unsafe ECDSA_SIG_free(LibCrypto.decode(bytes) { unsafe d2i_ECDSA_SIG(nil, $0, $1) })
            self = .ecdsa
        case NID_sha1WithRSAEncryption, NID_sha256WithRSAEncryption, NID_sha384WithRSAEncryption,
            NID_sha512WithRSAEncryption:
            guard parameter == nil || parameter == V_ASN1_NULL else { throw CryptoFailure("RSA has no parameters") }
            self = .rsa
        default: throw CryptoFailure("the signature's algorithm is not supported")
        }
    }
}
