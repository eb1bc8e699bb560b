// A request, checked and written as the strings that libcurl takes.
import HTTPTypes
import TLS

struct CurlRequest: Sendable {
    let method: String
    let url: String
    /// `scheme://authority`
    let origin: String
    let isTLS: Bool
    let target: String
    let headers: String
    /// Nil without a body.
    let uploadBytes: Int64?
    let proxy: String
    let proxyHeaders: String
    let proxyTLS: ClientTLS?
    let connectTo: String
    let addressFilter: ClientRequest.AddressFilter?

    init(_ request: ClientRequest) throws(ClientFailure) {
        guard let scheme = ["http://", "https://"].first(where: request.url.hasPrefix),
            request.url.utf8.allSatisfy({ (0x21...0x7E).contains($0) })
        else { throw .badURL }
        let url = String(request.url.prefix { $0 != "#" })
        let authority = url.dropFirst(scheme.count).prefix { $0 != "/" && $0 != "?" }
        guard !authority.isEmpty else { throw .badURL }
        let rest = url[authority.endIndex...]
        let path = (rest.hasPrefix("/") ? "" : "/") + rest
        method = request.method.rawValue
        addressFilter = request.addressFilter
        origin = scheme + authority
        isTLS = scheme == "https://"
        var host = ""
        if scheme == "https://", let name = request.serverName {
            // libcurl takes the TLS name from the URL, so the real address goes into its other options.
            self.url = scheme + (name.contains(":") ? "[\(name)]" : name) + path
            connectTo = "::\(authority)\n"
            host = "Host: \(authority)\n"
        } else {
            self.url = url
            connectTo = ""
        }
        // A name without a value keeps libcurl from adding that header.
        headers =
            host + Self.lines(request.headers) + "Expect:\n" + (request.headers.contains(.accept) ? "" : "Accept:\n")
        uploadBytes = Self.uploadBytes(request)
        var forProxy = HTTPFields()
        switch request.proxy {
        case nil:
            proxy = ""
            proxyTLS = nil
            target = path
        case .socks(let host, let port, let login):
            proxy = "socks5h://\(login.map { $0 + "@" } ?? "")\(host):\(port)"
            proxyTLS = nil
            target = path
        case .http(let host, let port, let authorization, let tls):
            proxy = "\(tls == nil ? "http" : "https")://\(host):\(port)"
            proxyTLS = tls
            // RFC 9112 §3.2.2
            target = isTLS ? path : origin + path
            forProxy[.proxyAuthorization] = authorization
        }
        proxyHeaders = Self.lines(forProxy) + "Proxy-Connection:\n"
    }

    /// HTTPField allows only tokens as names, and replaces CR, LF and NUL in values by spaces. `Name;` is an empty value.
    private static func lines(_ fields: HTTPFields) -> String {
        fields.map { $0.name.rawName + ($0.value.isEmpty ? ";\n" : ": \($0.value)\n") }.joined()
    }

    /// RFC 9110 §8.6: a method that expects content states its length even when it is 0.
    private static func uploadBytes(_ request: ClientRequest) -> Int64? {
        switch request.content {
        case .none: [.get, .head, .delete].contains(request.method) ? nil : 0
        case .bytes(let bytes): Int64(bytes.count)
        case .stream(let count, _): count
        }
    }
}
