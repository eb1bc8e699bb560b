// How OpenSSL is set up for the whole process.
import COpenSSL

package enum OpenSSLLibrary {
    /// To be called before anything else uses it. At `exit` it would free its locks, while threads still speak to peers: they
    /// would crash (OPENSSL_init_crypto(3), OPENSSL_INIT_NO_ATEXIT).
    package static func staysUntilTheEnd() {
        _ = OPENSSL_init_crypto(UInt64(OPENSSL_INIT_NO_ATEXIT), nil)
    }

    /// For an OpenSSL that is not the host's: the host's openssl.cnf may name providers and options that it lacks.
    package static func ignoreHostConfig() {
        _ = OPENSSL_init_crypto(UInt64(OPENSSL_INIT_NO_ATEXIT | OPENSSL_INIT_NO_LOAD_CONFIG), nil)
    }
}
