// `dashboard` of a node's config.

package struct DashboardSettings: Equatable, Sendable {
    package static let loopback = Endpoint(host: "127.0.0.1", port: 5075)

    package let listen: Endpoint
    /// False for the default address: a node starts even if that is in use.
    package let isRequired: Bool
    package let tls: KeyPair?
    /// Without a slash at its end; nil if other hosts cannot reach the page.
    package let url: String?
    /// Accepted in `Host`, besides loopback addresses; in lower case.
    package let hosts: Set<String>

    /// To be appended to a dashboard's URL.
    package static func page(ofBuild id: String) -> String { "/#/builds/" + id }

    /// Nil if it is disabled, and for a node without a mesh.
    static func read(_ root: SectionReader, peers: PeerSettings?) throws(SettingsError) -> Self? {
        let section = try root.inside("dashboard")
        guard try section.bool("enabled") ?? true else { return nil }
        guard let peers else {
            guard let node = root.value("dashboard") else { return nil }
            throw root.refuse("dashboard", node, "is only for nodes of a mesh.", "Remove it, or add `tls` and `peers`.")
        }
        let named = try section.endpoint("listen")
        // Nodes that share a host have a loopback address each.
        let listen =
            named ?? (peers.listen.isLoopback ? Endpoint(host: peers.listen.host, port: loopback.port) : loopback)
        let tls = try section.section("tls").map { inner throws(SettingsError) in try KeyPair(inner) }
        if tls == nil, !listen.isLoopback, let node = section.value("listen") {
            throw section.refuse(
                "listen", node, "is \(listen), which is reachable from other hosts, but no certificate is set.",
                "Add `dashboard.tls` with a certificate that browsers trust, or listen on 127.0.0.1.")
        }
        let direct = listen.reachable(from: peers.advertise)
        let given = try url(section)
        return Self(
            listen: listen, isRequired: named != nil || given != nil, tls: tls,
            url: given?.text ?? direct.map { (tls == nil ? "http://" : "https://") + $0.description },
            hosts: Set([direct?.host, given?.host].compactMap { $0?.lowercased() }))
    }

    private static func url(_ section: SectionReader) throws(SettingsError) -> (text: String, host: String)? {
        guard let (text, node) = try section.scalar("url") else { return nil }
        let parts = text.split(separator: "/", maxSplits: 3, omittingEmptySubsequences: false)
        guard parts.count >= 3, parts[1].isEmpty, let endpoint = Endpoint(registry: String(parts[2])),
            parts[0] == "https:" || parts[0] == "http:" && endpoint.isLoopback,
            text.utf8.allSatisfy({ (0x21...0x7E).contains($0) && !"?#".utf8.contains($0) })
        else {
            throw section.refuse(
                "url", node, "is `\(SettingsText.shown(text))`, which is not an HTTPS address.",
                "Write https://HOST[:PORT][/PATH].")
        }
        return (text.hasSuffix("/") ? String(text.dropLast()) : text, endpoint.host)
    }
}
