// Notes whether the server of one libcurl connection has asked for a client certificate.
import COpenSSL

// Safety: it holds a reference to the SSL_CTX, which stores only a flag and never points back at this object.

@safe package final class CertificateRequestWatch {
    /// The slot that OpenSSL reserves for the application.
    private static let slot: Int32 = 0

    private let context: OpaquePointer

    /// - Parameter context: an SSL_CTX that serves one connection.
    package init(_ context: OpaquePointer) {
        unsafe self.context = context
        unsafe SSL_CTX_up_ref(context)
        unsafe SSL_CTX_set_info_callback(context) { connection, _, _ in
            guard unsafe SSL_get_state(connection) == TLS_ST_CR_CERT_REQ else { return }
            unsafe SSL_CTX_set_ex_data(
                SSL_get_SSL_CTX(connection), CertificateRequestWatch.slot, UnsafeMutableRawPointer(bitPattern: 1))
        }
    }

    deinit { unsafe SSL_CTX_free(context) }

    package var wasRequested: Bool { unsafe SSL_CTX_get_ex_data(context, Self.slot) != nil }
}
