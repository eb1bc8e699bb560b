// An Ansible task, checked against the modules that werf allows, as the compact JSON that werf's digests contain.
import GoCompat
import Templates

/// werf writes the task as YAML and converts that to JSON: keys sorted by their bytes, scalars typed by YAML 1.1.
struct AnsibleTaskJSON {
    static let modules: Set<String> = [
        "acl", "apk", "apt", "apt_key", "apt_repository", "apt_rpm", "archive", "assemble", "assert", "blockinfile",
        "bower", "bundler", "command", "composer", "copy", "cpanm", "cron", "debconf", "debug", "dnf",
        "dpkg_selections", "easy_install", "fail", "file", "find", "gem", "get_url", "getent", "group", "homebrew",
        "homebrew_cask", "homebrew_tap", "ini_file", "iso_extract", "layman", "lineinfile", "locale_gen", "macports",
        "maven_artifact", "meta", "npm", "openbsd_pkg", "openssl_certificate", "openssl_csr", "openssl_privatekey",
        "openssl_publickey", "opkg", "package", "pacman", "pear", "pip", "pkg5", "pkg5_publisher", "pkgin", "pkgng",
        "pkgutil", "portage", "portinstall", "pulp_repo", "raw", "redhat_subscription", "replace", "rhn_channel",
        "rhn_register", "rpm_key", "script", "set_fact", "shell", "slackpkg", "slurp", "sorcery", "stat", "svr4pkg",
        "swdepot", "swupd", "tempfile", "timezone", "unarchive", "uri", "urpmi", "user", "wait_for", "xattr", "xbps",
        "yarn", "yum", "yum_repository", "zypper", "zypper_repository",
    ]
    private static let blockKeys = ["block", "rescue", "always"]

    let source: ConfigSource

    func task(_ node: YAMLNode) throws(ConfigError) -> String {
        let fields = try FieldReader(node, in: source, section: "an Ansible task")
        if !Self.blockKeys.contains(where: { fields.node($0) != nil }) { try checkModule(fields) }
        var members: [(key: String, json: String)] = []
        for pair in node.pairs ?? [] {
            guard Self.blockKeys.contains(pair.key) else {
                members.append((pair.key, try json(pair.value)))
                continue
            }
            // An empty block is left out.
            guard let tasks = try fields.list(pair.key), !tasks.isEmpty else { continue }
            members.append((pair.key, Self.array(try tasks.map(task))))
        }
        return Self.object(members)
    }

    /// A module whose value is null does not count.
    private func checkModule(_ fields: FieldReader) throws(ConfigError) {
        let pairs = fields.node.pairs ?? []
        let named = pairs.filter { Self.modules.contains($0.key) }
        let used = named.filter { !$0.value.isNull }
        guard used.count <= 1 else {
            throw source.error(
                used[1].keyLine, used[1].keyColumn,
                "an Ansible task can't have both the modules `\(used[0].key)` and `\(used[1].key)`.",
                hint: "Make two tasks, or indent the second key if it is an argument of the first.")
        }
        guard used.isEmpty else { return }
        if let empty = named.first {
            throw source.error(
                empty.keyLine, empty.keyColumn, "the Ansible module `\(empty.key)` has no arguments.",
                hint: "Indent its arguments below it.")
        }
        let qualified = pairs.lazy.compactMap { $0.key.split(separator: ".").last.map(String.init) }
        let known = Self.modules.sorted()
        throw source.error(
            fields.node, "the Ansible task has no supported module.",
            hint: qualified.first(where: Self.modules.contains).map { "Use the module's short name, `\($0)`." }
                ?? "Use one of: \(known.joined(separator: ", ")).")
    }

    private func json(_ node: YAMLNode) throws(ConfigError) -> String {
        switch node.content {
        case .sequence(let items): return Self.array(try items.map(json))
        case .mapping(let pairs):
            var seen: Set<String> = []
            var members: [(key: String, json: String)] = []
            for pair in pairs {
                let key = YAMLScalar(text: pair.key, plain: pair.isKeyPlain, tag: "")
                if case .null = key.resolved {
                    throw source.error(
                        pair.keyLine, pair.keyColumn, "a key in an Ansible task can't be null.",
                        hint: "Put quotes around it.")
                }
                guard seen.insert(key.printed).inserted else {
                    throw source.error(
                        pair.keyLine, pair.keyColumn,
                        "the key `\(pair.key)` means `\(key.printed)`, which is set twice.",
                        hint: "Put quotes around it.")
                }
                members.append((key.printed, try json(pair.value)))
            }
            return Self.object(members)
        case .scalar(let scalar):
            switch scalar.resolved {
            case .null: return "null"
            case .bool, .int, .unsigned: return scalar.printed
            case .string: return GoJSONString.quoted(scalar.text)
            case .float(let value):
                // On the way through YAML, -0.0 becomes the integer 0.
                if let text = GoFloat.json(value == 0 ? 0 : value) { return text }
                throw source.error(
                    node, "JSON can't represent the number `\(scalar.text)`.", hint: "Put quotes around it.")
            }
        }
    }

    private static func array(_ items: [String]) -> String { "[" + items.joined(separator: ",") + "]" }

    private static func object(_ members: [(key: String, json: String)]) -> String {
        let sorted = members.sorted { $0.key.utf8.lexicographicallyPrecedes($1.key.utf8) }
        return "{" + sorted.map { GoJSONString.quoted($0.key) + ":" + $0.json }.joined(separator: ",") + "}"
    }
}
