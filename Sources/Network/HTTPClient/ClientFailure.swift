// Why a request got no response, or only a part of it.

/// Texts in it come from libcurl, and may quote the server.
package enum ClientFailure: Error, Hashable, CustomStringConvertible {
    // Nothing was sent.
    case noLibrary(String)
    case badURL
    case noResources
    case unknownHost
    case refused
    /// By `ClientRequest.addressFilter`.
    case blocked(address: String)
    case notConnected(String)
    case connectTimeout
    case proxyTimeout
    case proxyAuthentication
    case proxyRefused
    case proxyHandshakeFailed(String)
    case handshakeTimeout
    case notTLS
    case handshakeFailed(String)
    case untrusted(String)
    /// The server wants a client certificate, or another one.
    case clientCertificate(cause: String)

    // The server may have executed the request.
    case shutDown
    case readTimeout
    case writeTimeout
    case closed
    case lost(String)
    case badResponse(String)

    /// libcurl gives the server's alert only as text. In TLS 1.3 the alert comes after the request was sent.
    static func ofAlert(in detail: String) -> ClientFailure? {
        let alerts = [
            "certificate required", "bad certificate", "unknown ca", "certificate expired", "certificate revoked",
            "certificate unknown", "unsupported certificate",
        ]
        return alerts.first { detail.contains("alert " + $0) }.map { .clientCertificate(cause: "TLS alert: " + $0) }
    }

    package var description: String {
        switch self {
        case .noLibrary(let reason): "libcurl can't be loaded (\(reason)): install the package libcurl4"
        case .badURL: "it isn't an http or https address"
        case .noResources: "this process has no memory, thread or file descriptor left for a request"
        case .unknownHost: "host not found"
        case .refused: "connection refused"
        case .blocked(let address): "its address \(address) is blocked"
        case .notConnected(let reason): "connection failed: \(reason)"
        case .connectTimeout: "connection timed out"
        case .proxyTimeout: "the connection through the proxy timed out"
        case .proxyAuthentication: "the proxy requires authentication, or rejected the credentials"
        case .proxyRefused: "the proxy refused to connect"
        case .proxyHandshakeFailed(let reason): "the TLS handshake with the proxy failed: \(reason)"
        case .handshakeTimeout: "the TLS handshake timed out"
        case .notTLS: "it doesn't use TLS"
        case .handshakeFailed(let reason): "the TLS handshake failed: \(reason)"
        case .untrusted(let reason):
            "its certificate isn't trusted (\(reason.trimmingPrefix("SSL certificate problem: ").trimmingPrefix("SSL: ")))"
        case .clientCertificate(let cause): "it demands a valid client certificate (\(cause))"
        case .shutDown: "this client was shut down"
        case .readTimeout: "timed out waiting for a response"
        case .writeTimeout: "timed out sending the request"
        case .closed: "the connection was closed unexpectedly"
        case .lost(let reason): "the connection was lost: \(reason)"
        case .badResponse(let reason): "malformed HTTP response: \(reason)"
        }
    }
}
