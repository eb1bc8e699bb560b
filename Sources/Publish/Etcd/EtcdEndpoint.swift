// Where a member of etcd answers: `http://HOST:PORT` or `https://HOST:PORT`.

struct EtcdEndpoint: Hashable, Sendable {
    /// As it was written; for messages.
    let text: String
    let hasTLS: Bool
    /// An address of IPv6 without its brackets.
    let host: String
    let port: Int

    /// - Parameter hasCertificates: there are some, which say nothing over plain HTTP.
    init(_ text: String, hasCertificates: Bool) throws(EtcdSetupError) {
        let scheme = ["http://", "https://"].first { text.hasPrefix($0) }
        let rest = text.dropFirst(scheme?.count ?? 0)
        guard let scheme, !rest.contains(where: { "/?#@ ".contains($0) || !$0.isASCII }),
            let (host, port) = Self.parts(rest)
        else {
            throw EtcdSetupError(
                "\(Refusal.printable(text)) is not a valid etcd endpoint: use http://HOST:PORT or https://HOST:PORT")
        }
        self.text = text
        self.host = String(host)
        hasTLS = scheme == "https://"
        self.port = port ?? (hasTLS ? 443 : 80)
        guard !hasCertificates || hasTLS else {
            throw EtcdSetupError("etcd certificates are configured, but the endpoint \(text) is not https")
        }
    }

    /// The endpoint without its scheme.
    var authority: String { String(text.dropFirst(hasTLS ? 8 : 7)) }

    private static func parts(_ text: Substring) -> (host: Substring, port: Int?)? {
        var host = text.prefix { $0 != ":" }
        var end = text.drop { $0 != ":" }
        if text.first == "[" {
            host = text.dropFirst().prefix { $0 != "]" }
            end = text.dropFirst(host.count + 2)
        }
        guard !host.isEmpty else { return nil }
        if end.isEmpty { return (host, nil) }
        guard end.first == ":", let port = UInt16(end.dropFirst()) else { return nil }
        return (host, Int(port))
    }
}
