// The keys of a node's config that must be the same on all nodes, which a joining node takes from the first one.
import Images
import Settings

/// Voters enforce `classes`: one that joined without them would let every class publish anywhere.
package enum SharedConfig {
    package static let keys = [
        "classes", "administrators", "uploads", "cache.repo", "cache.plainHTTP", "cache.mounts", "ledger.voters",
        "ledger.repos",
    ]

    /// YAML by key path, as `ConfigText` takes it.
    ///
    /// - Parameter isOfPolicy: the classes are those of the mesh's policy, which will bring their memory limits. In a config, a
    ///   limit above the host's memory is an error.
    static func values(of settings: NodeSettings, isOfPolicy: Bool = false) -> [String: String] {
        var values = [
            "administrators": list(settings.administrators),
            "classes": PolicyText.classes(of: settings.policy, hasMemory: !isOfPolicy).map { $0 + "\n" }.joined(),
        ]
        if case .voters(let names, _) = settings.ledger { values["ledger.voters"] = list(names) }
        let repos = settings.repoNames.groups.map { "- name: '\($0[0])'\n  aliases: \(list($0.dropFirst()))\n" }
        if !repos.isEmpty { values["ledger.repos"] = repos.joined() }
        // Credentials stay on their host.
        let uploads = settings.uploads.filter { $0.dockerConfig == nil }.map { rule in
            // The mesh's policy may have removed a class.
            let classes = rule.classes?.filter { settings.buildClass($0) != nil }
            return "- registry: '\(rule.registry)'\n  plainHTTP: \(rule.allowsPlainHTTP)\n"
                + (classes.map { "  classes: \(list($0))\n" } ?? "")
        }
        if !uploads.isEmpty { values["uploads"] = uploads.joined() }
        if let cache = settings.cache, cache.dockerConfig == nil {
            values["cache.repo"] = "'\(cache.repository)'"
            values["cache.plainHTTP"] = "\(cache.allowsPlainHTTP)"
            values["cache.mounts"] = "\(cache.hasMounts)"
        }
        return values
    }

    /// None of the items can contain a quote.
    package static func list(_ items: some Sequence<some CustomStringConvertible>) -> String {
        "[" + items.map { "'\($0)'" }.joined(separator: ", ") + "]"
    }
}
