// `ledger.repos` of a node's config.
import Images

extension RepoNames {
    /// - Parameter ledger: nil where the config has none.
    init(_ ledger: SectionReader?) throws(SettingsError) {
        var groups: [[String]] = []
        for section in try ledger?.sections("repos") ?? [] {
            groups.append([])
            try Self.take(try section.required("name", section.value("name")), "name", section, to: &groups)
            for item in try section.required("aliases", try section.list("aliases")) {
                try Self.take(item, "aliases", section, to: &groups)
            }
        }
        self.init(groups: groups)
    }

    /// Adds a name to the last group.
    private static func take(
        _ item: SettingsNode, _ key: String, _ section: SectionReader, to groups: inout [[String]]
    ) throws(SettingsError) {
        let name = try checked(item, key, section)
        for other in groups.joined() where rest(of: name, in: other) != nil || rest(of: other, in: name) != nil {
            throw section.refuse(
                key, item, "has `\(SettingsText.shown(name))`, but `\(SettingsText.shown(other))` is already listed.",
                "List each name once. A registry name covers all of its repos.")
        }
        groups[groups.count - 1].append(name)
    }

    /// `HOST[:PORT][/PATH]`, as names of images have it: without a dot or a port the host would be a part of the path.
    private static func checked(
        _ item: SettingsNode, _ key: String, _ section: SectionReader
    ) throws(SettingsError) -> String {
        let text = try section.text(of: item, key)
        let host = String(text.prefix { $0 != "/" })
        let path = String(text.dropFirst(host.count + 1))
        let isHost = host == "localhost" || host.utf8.contains { $0 == UInt8(ascii: ".") || $0 == UInt8(ascii: ":") }
        guard isHost, Endpoint(registry: host) != nil, text == host || RepoPattern(path) != nil,
            !path.utf8.contains(UInt8(ascii: "*"))
        else {
            throw section.refuse(
                key, item, "has `\(SettingsText.shown(text))`, which is not a registry or REGISTRY/REPO.",
                "Write it as in `registry.example.com` or `registry.example.com:5000/shop`.")
        }
        return host.lowercased() + text.dropFirst(host.count)
    }
}
