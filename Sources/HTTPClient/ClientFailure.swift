// Why a request got no response, or only a part of it.

/// Texts in it come from libcurl, and may quote the server.
package enum ClientFailure: Error, Hashable, CustomStringConvertible {
    // Nothing was sent.
    case noLibrary(String)
    case badURL
    case noResources
    case unknownHost
    case refused
    case notConnected(String)
    case connectTimeout
    case proxyTimeout
    case proxyAuthentication
    case proxyRefused
    case handshakeTimeout
    case notTLS
    case handshakeFailed(String)
    case untrusted

    // The server may have executed the request.
    case shutDown
    case readTimeout
    case writeTimeout
    case closed
    case lost(String)
    case badResponse(String)

    package var description: String {
        switch self {
        case .noLibrary(let reason): "libcurl can't be loaded (\(reason)): install the package libcurl4"
        case .badURL: "it isn't an http or https address"
        case .noResources: "this process has no memory, thread or file descriptor left for a request"
        case .unknownHost: "its name is unknown"
        case .refused: "no connection: refused"
        case .notConnected(let reason): "no connection: \(reason)"
        case .connectTimeout: "no connection in time"
        case .proxyTimeout: "the proxy didn't connect in time"
        case .proxyAuthentication: "the proxy asks for a name and a password, or doesn't accept those it got"
        case .proxyRefused: "the proxy refused to connect"
        case .handshakeTimeout: "no TLS connection in time"
        case .notTLS: "it doesn't speak TLS"
        case .handshakeFailed(let reason): "no TLS connection: \(reason)"
        case .untrusted: "its certificate isn't trusted"
        case .shutDown: "this client was shut down"
        case .readTimeout: "no answer in time"
        case .writeTimeout: "it took nothing for too long"
        case .closed: "the connection was closed in the middle"
        case .lost(let reason): "the connection was lost: \(reason)"
        case .badResponse(let reason): "malformed HTTP response: \(reason)"
        }
    }
}
