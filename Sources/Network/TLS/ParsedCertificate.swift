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

    /// In their order; at least one.
    package static func all(inPEM bytes: [UInt8]) throws(TLSFailure) -> [ParsedCertificate] {
        var found: [ParsedCertificate] = []
        try unsafe forEachCertificate(inPEM: bytes) { found.append(unsafe ParsedCertificate($0)) }
        guard !found.isEmpty else { throw .badSettings("there is no certificate in the PEM text") }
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
