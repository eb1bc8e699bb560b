// One HTTP request: where it goes, by which proxy, and how long it may take.
package import HTTPTypes
package import TLS

package struct ClientRequest: Sendable {
    package typealias AddressFilter = @Sendable (_ address: String, _ port: Int) -> Bool

    package enum Content: Sendable {
        case none
        case bytes([UInt8])
        /// `read` gets the offset of the next bytes and returns at least one. It is first called when there is a connection,
        /// and its errors are thrown as they are.
        case stream(count: Int64, read: @Sendable (_ offset: Int64) async throws -> [UInt8])
    }

    /// An IPv6 address has brackets.
    package enum Proxy: Sendable {
        /// Forwards http, and opens a tunnel with CONNECT for https. `authorization` is Proxy-Authorization's value.
        /// With `tls` the proxy is reached by https; it is not verified for a server that is not.
        case http(host: String, port: Int, authorization: String?, tls: ClientTLS? = nil)
        /// SOCKS 5; the proxy resolves names. `login` is `user:password`, each percent-encoded.
        case socks(host: String, port: Int, login: String? = nil)
    }

    package var method: HTTPRequest.Method
    /// http or https, in printable ASCII. Its path and query are sent byte for byte.
    package var url: String
    /// Only Host and Content-Length are added.
    package var headers = HTTPFields()
    package var content = Content.none
    package var proxy: Proxy?
    /// Decides on each address that the name of the server or the proxy resolves to. Pooled connections are not asked
    /// about again, so all requests of one pool need the same filter.
    package var addressFilter: AddressFilter?
    /// Replaces the URL's host in SNI and in the check of the certificate, and nowhere else.
    package var serverName: String?
    /// From the start to the end of the response's head.
    package var headTimeout: Duration
    /// Without a byte sent or received. Time in which the response's reader is behind does not count.
    package var idleTimeout: Duration
    /// Replaces a shorter `idleTimeout` between the last byte of the content and the response's head.
    package var processingTimeout = Duration.zero

    package init(_ method: HTTPRequest.Method, _ url: String, headTimeout: Duration, idleTimeout: Duration) {
        self.method = method
        self.url = url
        self.headTimeout = headTimeout
        self.idleTimeout = idleTimeout
    }
}
