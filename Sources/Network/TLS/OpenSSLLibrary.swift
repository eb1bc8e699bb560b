// How long OpenSSL can be used: until the process is gone.
import COpenSSL

package enum OpenSSLLibrary {
    /// To be called before anything else uses it. At `exit` it would free its locks, while threads still speak to peers: they
    /// would crash (OPENSSL_init_crypto(3), OPENSSL_INIT_NO_ATEXIT).
    package static func staysUntilTheEnd() {
        _ = OPENSSL_init_crypto(UInt64(OPENSSL_INIT_NO_ATEXIT), nil)
    }
}
