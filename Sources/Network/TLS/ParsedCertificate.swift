// Certificates and keys that are parsed once and used for many connections.
import COpenSSL

// Safety: each object holds one reference of an OpenSSL object, which is not changed and counts references atomically.

@safe package final class ParsedCertificate: @unchecked Sendable {
    let pointer: OpaquePointer

    private init(_ pointer: OpaquePointer) {
        unsafe X509_up_ref(pointer)
        unsafe self.pointer = pointer
    }

    deinit { unsafe X509_free(pointer) }

    /// Negative after it has expired.
    package var secondsLeft: Int64? {
        var days: CInt = 0
        var seconds: CInt = 0
        guard unsafe ASN1_TIME_diff(&days, &seconds, nil, X509_get0_notAfter(pointer)) == 1 else { return nil }
        return Int64(days) * 86_400 + Int64(seconds)
    }

    /// In their order; at least one.
    package static func all(inPEM bytes: [UInt8]) throws(TLSFailure) -> [ParsedCertificate] {
        var found: [ParsedCertificate] = []
        try unsafe forEachCertificate(inPEM: bytes) { found.append(unsafe ParsedCertificate($0)) }
        guard !found.isEmpty else { throw .badSettings("there is no certificate in the PEM text") }
        return found
    }

    /// The CAs of a bundle. As in Go, a block that can't be parsed does not spoil the others.
    package static func valid(inBundle bytes: [UInt8]) -> [ParsedCertificate] {
        guard let bio = try? unsafe readOnlyBIO(over: bytes) else { return [] }
        defer { unsafe BIO_free(bio) }
        var found: [ParsedCertificate] = []
        var unread = Int.max
        while unsafe BIO_ctrl_pending(bio) < unread {
            unread = unsafe BIO_ctrl_pending(bio)
            guard let certificate = unsafe PEM_read_bio_X509_AUX(bio, nil, { _, _, _, _ in 0 }, nil) else { continue }
            found.append(unsafe ParsedCertificate(certificate))
            unsafe X509_free(certificate)
        }
        ERR_clear_error()
        return found
    }
}

@safe package final class ParsedKey: @unchecked Sendable {
    let pointer: OpaquePointer

    package init(pem bytes: [UInt8]) throws(TLSFailure) {
        var found: OpaquePointer?
        try unsafe withPrivateKey(inPEM: bytes) { key in
            unsafe EVP_PKEY_up_ref(key)
            unsafe found = key
        }
        guard let key = unsafe found else { throw .badSettings("there is no private key in the PEM text") }
        unsafe pointer = key
    }

    deinit { unsafe EVP_PKEY_free(pointer) }
}
