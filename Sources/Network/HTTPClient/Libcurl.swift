// Loads libcurl at the first request.
import CCurl
import TLS

package enum Libcurl {
    /// Nil when it is loaded.
    package static let failure = load("libcurl.so.4")

    static func load(_ file: String) -> ClientFailure? {
        OpenSSLLibrary.staysUntilTheEnd()
        guard let reason = unsafe weft_curl_load(file) else { return nil }
        return .noLibrary(unsafe String(cString: reason))
    }
}
