// Trusted CAs and a client certificate, applied to the SSL_CTX that libcurl creates for each connection.
import COpenSSL
import Synchronization

// Safety: the store is used only under `loaded`'s lock, and the caller of `configure` keeps this object alive.

/// OpenSSL 3.0 takes tens of milliseconds to parse a CA bundle. So nothing is parsed before a server shows a certificate,
/// all connections share one store, and the system's bundle is read only when its hashed directory does not suffice.
@safe package final class ClientTLS: @unchecked Sendable {
    package struct Identity: Sendable {
        let chain: [ParsedCertificate]
        let key: ParsedKey

        /// `chain` begins with the certificate of `key`.
        package init(chain: [ParsedCertificate], key: ParsedKey) {
            self.chain = chain
            self.key = key
        }

        package var isKeyOfCertificate: Bool {
            defer { ERR_clear_error() }
            return chain.first.map { unsafe X509_check_private_key($0.pointer, key.pointer) == 1 } ?? false
        }
    }

    package struct SystemCAs: Sendable {
        let hashedDirectory: String
        let all: @Sendable () -> [ParsedCertificate]

        /// `all` is called at most once, when a certificate is not trusted without it.
        package init(hashedDirectory: String, all: @escaping @Sendable () -> [ParsedCertificate]) {
            self.hashedDirectory = hashedDirectory
            self.all = all
        }
    }

    private enum Loaded { case nothing, allButBundle, all }

    /// False accepts any certificate for any name.
    package let verifies: Bool
    private let system: SystemCAs?
    private let identity: Identity?
    private let authorities: @Sendable () -> [ParsedCertificate]
    private let store: OpaquePointer?
    private let loaded = Mutex(Loaded.nothing)

    /// `authorities` are trusted beside those of `system`; it is called at most once.
    package init(
        verifies: Bool = true, system: SystemCAs?, identity: Identity? = nil,
        authorities: @escaping @Sendable () -> [ParsedCertificate] = { [] }
    ) {
        self.verifies = verifies
        self.system = system
        self.identity = identity
        self.authorities = authorities
        unsafe store = X509_STORE_new()
    }

    deinit { unsafe X509_STORE_free(store) }

    /// `context` is an SSL_CTX, and this object must outlive its connections. The caller checks the host name.
    package func configure(_ context: OpaquePointer) throws(TLSFailure) {
        // libcurl would write the session keys to SSLKEYLOGFILE.
        unsafe SSL_CTX_set_keylog_callback(context, nil)
        if let identity { try unsafe Self.use(identity, in: context) }
        unsafe SSL_CTX_set_cert_verify_callback(
            context,
            { check, tls in
                guard let check = unsafe check, let tls = unsafe tls else { return 0 }
                let result = unsafe Unmanaged<ClientTLS>.fromOpaque(tls).takeUnretainedValue().verify(check)
                unsafe X509_STORE_CTX_set_error(check, result)
                return result == X509_V_OK ? 1 : 0
            }, Unmanaged.passUnretained(self).toOpaque())
    }

    private static func use(_ identity: Identity, in context: OpaquePointer) throws(TLSFailure) {
        for (index, certificate) in identity.chain.enumerated() {
            let used =
                unsafe index == 0
                ? SSL_CTX_use_certificate(context, certificate.pointer)
                : weft_SSL_CTX_add1_chain_cert(context, certificate.pointer)
            guard used == 1 else { throw .taken() }
        }
        guard unsafe SSL_CTX_use_PrivateKey(context, identity.key.pointer) == 1,
            unsafe SSL_CTX_check_private_key(context) == 1
        else {
            ERR_clear_error()
            throw .badSettings("the private key is not the client certificate's")
        }
    }

    /// X509_V_OK, or why the server's chain in `check` is not trusted.
    private func verify(_ check: OpaquePointer) -> Int32 {
        guard verifies else { return X509_V_OK }
        guard unsafe store != nil else { return X509_V_ERR_OUT_OF_MEM }
        // libcurl reports the oldest error of the thread's queue.
        defer { ERR_clear_error() }
        return loaded.withLock { loaded in
            if loaded == .nothing {
                for authority in authorities() { unsafe X509_STORE_add_cert(store, authority.pointer) }
                if let system { unsafe X509_STORE_load_path(store, system.hashedDirectory) }
                loaded = .allButBundle
            }
            let result = unsafe verifyWithStore(check)
            guard result != X509_V_OK, loaded != .all else { return result }
            loaded = .all
            for authority in system?.all() ?? [] { unsafe X509_STORE_add_cert(store, authority.pointer) }
            return unsafe verifyWithStore(check)
        }
    }

    private func verifyWithStore(_ check: OpaquePointer) -> Int32 {
        guard let own = unsafe X509_STORE_CTX_new() else { return X509_V_ERR_OUT_OF_MEM }
        defer { unsafe X509_STORE_CTX_free(own) }
        // The parameters hold the purpose (a TLS server) and the security level.
        guard
            unsafe X509_STORE_CTX_init(
                own, store, X509_STORE_CTX_get0_cert(check), X509_STORE_CTX_get0_untrusted(check))
                == 1,
            unsafe X509_VERIFY_PARAM_set1(X509_STORE_CTX_get0_param(own), X509_STORE_CTX_get0_param(check)) == 1
        else { return X509_V_ERR_OUT_OF_MEM }
        // As in Go, a chain may end at any trusted certificate, not only at a self-signed one.
        unsafe X509_STORE_CTX_set_flags(own, UInt(X509_V_FLAG_PARTIAL_CHAIN))
        if unsafe X509_verify_cert(own) == 1 { return X509_V_OK }
        let error = unsafe X509_STORE_CTX_get_error(own)
        return error == X509_V_OK ? X509_V_ERR_UNSPECIFIED : error
    }
}
