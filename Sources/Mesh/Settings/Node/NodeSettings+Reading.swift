// A node's config file → values, or the first mistake with its place.
import Images

extension NodeSettings {
    /// Drain and stages take at least this and at most that.
    static let drainRange: ClosedRange<Duration> = .zero ... .seconds(86_400)

    package static func read(_ text: String, from source: SettingsSource) throws(SettingsError) -> Self {
        let tree = try SettingsText(file: source.file).tree(text)
        let root = try SectionReader(tree, path: "", table: .node, source: source)
        let name = try root.required("name", try root.name("name"))
        let tls = try root.section("tls").map { section throws(SettingsError) in try TLSFiles(section) }
        let peers = try root.section("peers").map { section throws(SettingsError) in
            try PeerSettings(section, name: name)
        }
        try checkMesh(root, hasTLS: tls != nil, hasPeers: peers != nil)
        let store = try root.folder("store")?.path ?? "/var/lib/weft"
        let agreed = try root.section("ledger")
        let ledger = try agreed.map { section throws(SettingsError) in
            try LedgerSettings(section, node: name, peers: peers, store: store)
        }
        let capacity = try CapacitySettings(try root.inside("capacity"))
        let classes = try BuildClass.all(root, capacity: capacity)
        let mode = try root.word("policy", Policy.Mode.self) ?? .auto
        var settings = Self(
            name: name, zone: try root.name("zone") ?? "default",
            store: store, tls: tls, peers: peers,
            registry: try RegistrySettings(try root.inside("registry"), node: tls),
            capacity: capacity, platforms: try PlatformSettings(try root.inside("platforms")),
            classes: classes, uploads: try UploadRule.all(root, classes: mode == .required ? nil : classes),
            cache: try RemoteCacheSettings.read(root, hasMesh: peers != nil),
            administrators: try root.certified("administrators"), ledger: ledger, repoNames: try RepoNames(agreed),
            locks: try locks(root, ledger),
            metrics: try root.section("metrics").map { section throws(SettingsError) in
                try section.required("listen", try section.endpoint("listen"))
            },
            dashboard: try DashboardSettings.read(root, peers: peers),
            records: try RecordSettings(try root.inside("records")),
            log: try LogSettings(try root.inside("log")),
            drainTimeout: try root.span("drainTimeout", in: drainRange) ?? .seconds(60))
        settings.login = try login(root, of: settings)
        settings.policyMode = mode
        return mode == .required ? settings.applying(.closed) : settings
    }

    private static func login(_ root: SectionReader, of node: Self) throws(SettingsError) -> LoginSettings? {
        if let section = try root.section("login"), node.tls?.authorityKey == nil {
            throw root.refuse(
                "login", section.node, "requires the CA's private key.",
                "Set `tls.authorityKey`, or move `login` to a node that has it.")
        }
        let login = try LoginSettings(root, classes: node.classes.map(\.name))
        if let error = login?.conflict(with: node, file: root.source.file) { throw error }
        return login
    }

    private static func locks(_ root: SectionReader, _ ledger: LedgerSettings?) throws(SettingsError) -> Endpoint? {
        guard let section = try root.section("locks") else { return nil }
        switch ledger {
        case .etcd, .voters(_, .some): return try section.required("listen", try section.endpoint("listen"))
        case .voters, nil:
            throw root.refuse(
                "locks", section.node, "is only for ledger voters, and this node is not a voter.",
                "Remove it: builds connect to the voters. Without a ledger, use `weft synchronization`.")
        }
    }

    private static func checkMesh(_ root: SectionReader, hasTLS: Bool, hasPeers: Bool) throws(SettingsError) {
        guard hasTLS == hasPeers else {
            throw root.source.error(
                root.value(hasTLS ? "tls" : "peers") ?? root.node,
                hasTLS ? "`tls` is set but `peers` is not." : "`peers` is set but `tls` is not.",
                "A mesh node needs both; a standalone node needs neither.")
        }
    }
}

extension SectionReader {
    /// The section, or an empty one.
    func inside(_ key: String) throws(SettingsError) -> SectionReader {
        if let section = try section(key) { return section }
        let nothing = SettingsNode(content: .mapping([]), line: node.line, column: node.column)
        return try SectionReader(nothing, path: inner(key), source: source, of: self)
    }

    /// Those who are known by a certificate; empty when the key is absent.
    fileprivate func certified(_ key: String) throws(SettingsError) -> [Principal] {
        var principals: [Principal] = []
        for item in try list(key) ?? [] {
            let text = try text(of: item, key)
            guard let principal = Principal(text), principal.hasCertificate else {
                throw refuse(
                    key, item, "has `\(SettingsText.shown(text))`.", "Write client:NAME, node:NAME or class:NAME.")
            }
            principals.append(principal)
        }
        return principals
    }
}

extension TLSFiles {
    init(_ section: SectionReader) throws(SettingsError) {
        certificate = try section.required("certificate", try section.file("certificate"))
        key = try section.required("key", try section.file("key"))
        authority = try section.required("authority", try section.file("authority"))
        denied = try section.file("denied")
        authorityKey = try section.file("authorityKey")
        renews = try section.certified("renews")
        enrollment = try section.folder("enrollment")?.path
        for key in ["renews", "enrollment"] where authorityKey == nil {
            guard let node = section.value(key) else { continue }
            throw section.refuse(key, node, "requires the CA's private key.", "Also set `authorityKey`.")
        }
    }
}

extension PeerSettings {
    init(_ section: SectionReader, name: String) throws(SettingsError) {
        let listen = try section.required("listen", try section.endpoint("listen"))
        let fallback = listen.isWildcard ? Endpoint(host: name, port: listen.port) : listen
        let advertise = try section.endpoint("advertise") ?? fallback
        if advertise.isWildcard, let node = section.value("advertise") {
            throw section.refuse(
                "advertise", node, "is \(advertise), which peers cannot connect to.", "Write an address of this host.")
        }
        self.listen = listen
        self.advertise = advertise
        setsAdvertise = section.value("advertise") != nil
        join = try section.endpoints("join") ?? []
    }
}

extension CapacitySettings {
    private static let slotRange = 0...4_096
    private static let transferRange = 1...4_096
    /// Bytes.
    static let memoryRange = (16 << 20)...(1 << 46)
    private static let diskRange = (1 << 30)...(1 << 50)
    private static let reserveRange = 0...(1 << 50)
    /// Neither the host's first 65,536 ids, nor any of its upper half.
    private static let userRange = (1 << 16)...((1 << 31) - (1 << 16))

    init(_ section: SectionReader) throws(SettingsError) {
        let host = section.source
        slots = try section.integer("slots", in: Self.slotRange) ?? max(1, host.cores)
        transfers = try section.integer("transfers", in: Self.transferRange) ?? 16
        memory =
            try section.size("memory", in: Self.memoryRange) ?? max(Self.memoryRange.lowerBound, host.memory / 5 * 4)
        disk = try section.size("disk", in: Self.diskRange)
        reserve = try section.size("reserve", in: Self.reserveRange)
        users = try section.integer("users", in: Self.userRange) ?? Self.defaultUsers
    }
}

extension RecordSettings {
    init(_ section: SectionReader) throws(SettingsError) {
        size = try section.size("size", in: (1 << 20)...(1 << 40))
        age = try section.span("age", in: .seconds(1) ... .seconds(3_650 * 86_400)) ?? .seconds(30 * 86_400)
    }
}

extension LogSettings {
    package static let usual = LogSettings(level: .info, format: .text)

    init(_ section: SectionReader) throws(SettingsError) {
        level = try section.word("level", Level.self) ?? Self.usual.level
        format = try section.word("format", Format.self) ?? Self.usual.format
    }
}
