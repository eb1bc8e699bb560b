// `ledger` of a node's config.

extension LedgerSettings {
    /// With an even number one more may fail no more; beyond seven each publication waits for more of them.
    private static let counts = [1, 3, 5, 7]

    init(_ section: SectionReader, node: String, peers: PeerSettings?, store: String) throws(SettingsError) {
        let names = try section.names("voters")
        if let etcd = try EtcdSettings(section) {
            guard names == nil else {
                throw section.source.error(
                    section.value("voters") ?? section.node, "`ledger` has both `voters` and `etcd`.",
                    "List either the voters or an external etcd.")
            }
            self = .etcd(etcd)
            return
        }
        let voters = try section.required("voters", names)
        let place = section.value("voters") ?? section.node
        guard Self.counts.contains(voters.count) else {
            throw section.refuse(
                "voters", place, "has \(voters.count) names.",
                "List 1, 3, 5 or 7 nodes: a quorum is a majority of them.")
        }
        guard Set(voters).count == voters.count else {
            throw section.refuse("voters", place, "has a duplicate name.", "Name each node once.")
        }
        guard let peers else {
            throw section.source.error(
                section.node, "`ledger` is set but `peers` is not.",
                "A standalone node needs no ledger: remove it.")
        }
        let bootstraps = try section.bool("bootstrap") ?? true
        guard voters.contains(node) || !bootstraps else {
            try Self.refuseVotersKeys(section, node)
            self = .voters(names: voters, own: nil)
            return
        }
        self = .voters(names: voters, own: try VoterSettings(section, peers: peers, store: store))
    }

    private static func refuseVotersKeys(_ section: SectionReader, _ node: String) throws(SettingsError) {
        for key in ["listen", "client", "data", "certificate", "key", "authority", "quota"] {
            guard let value = section.value(key) else { continue }
            throw section.refuse(
                key, value, "is only for voters, and `\(node)` is not a voter.",
                "Remove it, or add the node to `voters`.")
        }
    }
}

extension VoterSettings {
    /// Bytes; etcd itself advises against more.
    private static let quotaRange = (64 << 20)...(8 << 30)

    init(_ section: SectionReader, peers: PeerSettings, store: String) throws(SettingsError) {
        listen = try section.endpoint("listen") ?? Self.listen(peers)
        client = try section.endpoint("client") ?? Self.client(peers)
        data = try section.folder("data")?.path ?? Self.data(store)
        files = try LedgerFiles(section)
        quota = try section.size("quota", in: Self.quotaRange) ?? Self.usualQuota
        bootstraps = try section.bool("bootstrap") ?? true
        if !client.isLoopback, let value = section.value("client") {
            throw section.refuse(
                "client", value, "is \(client), which is reachable from other hosts.",
                "Only this node connects to its etcd: listen on 127.0.0.1.")
        }
        for (key, port) in [("listen", listen.port), ("client", client.port)] where port == peers.listen.port {
            throw section.refuse(
                key, section.value(key) ?? section.node, "uses the same port \(port) as `peers.listen`.",
                "Choose another one.")
        }
        guard listen.port != client.port else {
            throw section.refuse(
                "client", section.value("client") ?? section.node, "uses the same port \(client.port) as `listen`.",
                "Choose another one.")
        }
        if let value = section.value("prefix") {
            throw section.refuse(
                "prefix", value, "is only valid with `etcd`.", "The voters' etcd needs no prefix: remove it.")
        }
    }
}

extension LedgerFiles {
    init(_ section: SectionReader) throws(SettingsError) {
        certificate = try section.required("certificate", try section.file("certificate"))
        key = try section.required("key", try section.file("key"))
        authority = try section.required("authority", try section.file("authority"))
    }
}

extension EtcdSettings {
    /// Bytes of the prefix of keys.
    private static let prefixBytesMax = 128
    private static let urlsMax = 16

    /// Nil without `etcd`.
    init?(_ section: SectionReader) throws(SettingsError) {
        guard let items = try section.list("etcd") else { return nil }
        var urls: [String] = []
        for item in items { urls.append(try Self.url(section, item)) }
        guard (1...Self.urlsMax).contains(urls.count) else {
            throw section.refuse(
                "etcd", section.value("etcd") ?? section.node, "has \(urls.count) addresses.",
                "List 1 to \(Self.urlsMax) members of your etcd cluster.")
        }
        for key in ["listen", "client", "data", "quota", "bootstrap"] {
            guard let value = section.value(key) else { continue }
            throw section.refuse(
                key, value, "is only valid with `voters`.", "weft does not manage an external etcd: remove it.")
        }
        let hasTLS = urls.contains { $0.hasPrefix("https://") }
        guard urls.allSatisfy({ $0.hasPrefix("https://") == hasTLS }) else {
            throw section.refuse(
                "etcd", section.value("etcd") ?? section.node, "mixes http and https addresses.", "Use one of the two.")
        }
        self.urls = urls
        files = hasTLS ? try LedgerFiles(section) : nil
        let prefix = try section.scalar("prefix")
        self.prefix = prefix?.text ?? "weft/"
        if let (text, node) = prefix {
            let isPlain = text.utf8.allSatisfy { (0x21...0x7E).contains($0) }
            guard isPlain, text.hasSuffix("/"), text.utf8.count <= Self.prefixBytesMax else {
                throw section.refuse(
                    "prefix", node, "is `\(SettingsText.shown(text))`.",
                    "Use letters and a trailing slash, as in `weft/`.")
            }
        }
    }

    private static func url(_ section: SectionReader, _ item: SettingsNode) throws(SettingsError) -> String {
        let text = try section.text(of: item, "etcd")
        // Never shown: a password may stand in it.
        guard !text.utf8.contains(UInt8(ascii: "@")) else {
            throw section.refuse(
                "etcd", item, "contains a user name or password.",
                "Remove them; the node authenticates with a certificate.")
        }
        let isPlain = text.hasPrefix("http://")
        let rest = isPlain ? text.dropFirst(7) : text.hasPrefix("https://") ? text.dropFirst(8) : ""
        guard let endpoint = Endpoint(String(rest)) else {
            throw section.refuse(
                "etcd", item, "has `\(SettingsText.shown(text))`, which is not a valid etcd endpoint.",
                "Write it as in `https://10.0.0.9:2379`.")
        }
        guard !isPlain || endpoint.isLoopback else {
            throw section.refuse(
                "etcd", item, "has `\(SettingsText.shown(text))`: plain HTTP to another host can be tampered with.",
                "Use https, or a loopback address.")
        }
        return text
    }
}
