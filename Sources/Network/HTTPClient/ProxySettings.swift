// Which proxy an address is reached by: HTTP_PROXY, HTTPS_PROXY and NO_PROXY, as Go's httpproxy reads them.
package import TLS

/// What one of the variables names. Printing it shows no password.
struct Proxy: Sendable, CustomStringConvertible, CustomReflectable {
    enum Kind: Sendable {
        case http, https, socks
        /// Another scheme, or no address at all.
        case unusable
    }

    let kind: Kind
    /// An IPv6 address has brackets.
    let host: String
    let port: Int
    /// Basic's value, or for SOCKS `user:password`, percent-encoded.
    let authorization: String?

    private static let socksPort = 1_080

    /// `[scheme://][user:password@]host[:port]`
    init(_ text: String) {
        let mark = text.range(ofFirst: "://")
        let scheme = mark.map { text[..<$0.lowerBound].lowercased() } ?? "http"
        let rest = mark.map { String(text[$0.upperBound...]) } ?? text
        let kinds: [String: Kind] = ["http": .http, "https": .https, "socks5": .socks, "socks5h": .socks]
        guard let known = kinds[scheme], let source = SourceAddress((known == .https ? "https://" : "http://") + rest)
        else {
            kind = .unusable
            host = ""
            port = 0
            authorization = nil
            return
        }
        // http and https agree on a port only where it is written.
        let isPortWritten = SourceAddress("https://" + rest)?.address.port == source.address.port
        kind = known
        host = source.address.host
        port = known != .socks || isPortWritten ? source.address.port : Self.socksPort
        let login = source.login.map {
            APIClient.strictlyEncoded($0.user) + ":" + APIClient.strictlyEncoded($0.password)
        }
        authorization = known == .socks ? login : source.authorization
    }

    var description: String { kind == .unusable ? "(no usable proxy)" : "\(kind)://\(host):\(port)" }
    var customMirror: Mirror { Mirror(self, children: []) }
}

/// Made once, of the whole environment.
package struct ProxySettings: Sendable {
    private let http: Proxy?
    private let https: Proxy?
    private let exceptions: [ProxyException]
    private let forced: Proxy?
    /// Nil without an https proxy. It has no client certificate: that is meant for the server.
    private let tls: ClientTLS?

    /// - Parameters:
    ///   - url: a proxy for every address, loopback too, in place of the environment's.
    ///   - authorities: trusted for an https proxy, beside the host's CAs.
    package init(_ environment: [String: String] = [:], url: String? = nil, authorities: [ParsedCertificate] = []) {
        func value(_ name: String) -> String? {
            [name, name.lowercased()].compactMap { environment[$0] }.first { !$0.isEmpty }
        }
        http = value("HTTP_PROXY").map { Proxy($0) }
        https = value("HTTPS_PROXY").map { Proxy($0) }
        exceptions = (value("NO_PROXY") ?? "").split(separator: ",").compactMap { ProxyException($0) }
        forced = url.map { Proxy($0) }
        let needsTLS = [http, https, forced].contains { $0?.kind == .https }
        tls = needsTLS ? CertificatePlaces(environment).tls(adding: authorities) : nil
    }

    package static func isValid(_ url: String) -> Bool { Proxy(url).kind != .unusable }

    /// Follows the reason why a request through a proxy failed.
    package var hint: String {
        forced.map { "through the proxy \($0)" } ?? "through a proxy; NO_PROXY lists hosts that bypass it"
    }

    /// The proxy for `address` without its password; nil without one.
    package func name(for address: WebAddress) -> String? { proxy(for: address)?.description }

    /// Nil: without one.
    func proxy(for address: WebAddress) -> Proxy? {
        if let forced { return forced }
        guard !address.isLoopback, !exceptions.contains(where: { $0.covers(address) }) else { return nil }
        return address.scheme == .https ? https : http
    }

    package func route(to address: WebAddress) throws(InvalidProxy) -> ClientRequest.Proxy? {
        guard let proxy = proxy(for: address) else { return nil }
        switch proxy.kind {
        case .http: return .http(host: proxy.host, port: proxy.port, authorization: proxy.authorization)
        case .https: return .http(host: proxy.host, port: proxy.port, authorization: proxy.authorization, tls: tls)
        case .socks: return .socks(host: proxy.host, port: proxy.port, login: proxy.authorization)
        case .unusable:
            throw InvalidProxy(reason: "the proxy in \(address.scheme.rawValue.uppercased())_PROXY is invalid")
        }
    }

    /// For a request to another server than a registry; nil without a proxy.
    package func route(to url: String) throws(InvalidProxy) -> ClientRequest.Proxy? {
        guard let address = WebAddress(url) else { return nil }
        return try route(to: address)
    }
}

package struct InvalidProxy: Error {
    package let reason: String

    package static let form = "SCHEME://[USER:PASSWORD@]HOST[:PORT] with http, https or socks5"
    package static let advice = "It has to be \(form); NO_PROXY lists hosts that bypass it."
}

/// One word of NO_PROXY.
private struct ProxyException: Sendable {
    private enum Place {
        case everywhere
        case network(IPNetwork)
        /// `suffix` begins with a dot.
        case domain(suffix: String, withItself: Bool)
    }

    private let place: Place
    /// Nil: all of them.
    private let port: Int?

    init?(_ word: Substring) {
        let word = word.trimming { $0.isWhitespace }.lowercased()
        if word.contains("/") {
            guard let network = IPNetwork(word) else { return nil }
            place = .network(network)
            self.port = nil
            return
        }
        let (host, port) = Self.parts(word)
        guard !host.isEmpty else { return nil }
        self.port = port
        if host == "*" {
            place = .everywhere
        } else if let address = IPNetwork(host) {
            place = .network(address)
        } else {
            let name = host.hasPrefix("*.") ? String(host.dropFirst()) : host
            let isSuffix = name.hasPrefix(".")
            place = .domain(suffix: isSuffix ? name : "." + name, withItself: !isSuffix)
        }
    }

    /// An IPv6 address has a port only after its brackets.
    private static func parts(_ word: String) -> (host: String, port: Int?) {
        guard let colon = word.lastIndex(of: ":"), let port = Int(word[word.index(after: colon)...]),
            word.hasPrefix("[") || word.firstIndex(of: ":") == colon
        else { return (word, nil) }
        return (String(word[..<colon]), port)
    }

    func covers(_ address: WebAddress) -> Bool {
        guard port == nil || port == address.port else { return false }
        switch place {
        case .everywhere: return true
        case .network(let network): return network.contains(address.host)
        case .domain(let suffix, let withItself):
            return address.host.hasSuffix(suffix) || (withItself && "." + address.host == suffix)
        }
    }
}
