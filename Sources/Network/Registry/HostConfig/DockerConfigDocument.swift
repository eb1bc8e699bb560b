// Docker's config.json as a value whose logins can be changed; all other keys are written back as they were read.
import GoCompat

struct DockerConfigDocument {
    private var members: [ConfigValue.Member] = []

    private var root: ConfigValue { .table(members) }

    init(_ bytes: [UInt8]) throws(ConfigError) {
        // What a build could not read is not rewritten.
        _ = try AuthConfig(bytes)
        if case .table(let read) = try JSONConfig.parse(bytes) { members = read }
    }

    /// The program that keeps the server's logins; nil when the file does.
    func helper(of server: LoginServer) throws(ConfigError) -> String? {
        try AuthConfig(bytes).helperQuery(server.host, nil)?.helper
    }

    /// The keys of `auths` with the server's host, with any scheme and path: Docker takes each for a login there.
    func keys(of server: LoginServer) throws(ConfigError) -> [String] {
        try root.map("auths").keys.filter { AuthKey($0).host == server.host }.sorted()
    }

    /// Replaces the server's entry, in all spellings of its key. Entries for a path of the server stay.
    ///
    /// - Parameter isInHelper: the entry is left empty, which is how Docker lists the logins that a helper keeps.
    mutating func set(_ login: RegistryLogin, isInHelper: Bool) throws(ConfigError) {
        let auth = ConfigValue.Member(
            key: "auth", value: .string(AuthConfig.encoded(user: login.user, password: login.password)))
        var auths = try root.map("auths").filter { !AuthKey($0.key).covers(login.server.host, nil) }
        auths[login.server.key] = .table(isInHelper ? [] : [auth])
        replace("auths", with: auths)
    }

    mutating func remove(_ server: LoginServer) throws(ConfigError) {
        replace("auths", with: try root.map("auths").filter { AuthKey($0.key).host != server.host })
    }

    /// Makes this file alone keep the server's logins. Other servers keep their helpers.
    mutating func detachHelper(of server: LoginServer) throws(ConfigError) {
        let all = try root.map("credHelpers")
        var helpers = all.filter { AuthKey($0.key).host != server.host }
        // For Docker an empty name overrides credsStore. skopeo and podman fail on it, so it is the last resort.
        if try root.string("credsStore")?.isEmpty == false { helpers[server.key] = .string("") }
        if helpers != all { replace("credHelpers", with: helpers) }
    }

    /// Go merges the fields that have this name in any case, so all of them go.
    private mutating func replace(_ name: String, with entries: [String: ConfigValue]) {
        let place = members.firstIndex { $0.key.lowercased() == name.lowercased() } ?? members.count
        members.removeAll { $0.key.lowercased() == name.lowercased() }
        let sorted = entries.sorted { $0.key < $1.key }.map { ConfigValue.Member(key: $0.key, value: $0.value) }
        members.insert(ConfigValue.Member(key: name, value: .table(sorted)), at: place)
    }

    /// Indented with tabs, as Docker writes it.
    var bytes: [UInt8] { Array((Self.text(root, indent: "") + "\n").utf8) }

    private static func text(_ value: ConfigValue, indent: String) -> String {
        let inner = indent + "\t"
        func enclosed(_ items: [String], _ open: String, _ close: String) -> String {
            guard !items.isEmpty else { return open + close }
            return open + items.map { "\n" + inner + $0 }.joined(separator: ",") + "\n" + indent + close
        }
        switch value {
        case .null: return "null"
        case .bool(let flag): return String(flag)
        case .otherScalar(let written): return written
        case .string(let text): return GoJSONString.quoted(text, escapesMarkup: false)
        case .array(let items): return enclosed(items.map { text($0, indent: inner) }, "[", "]")
        case .table(let members):
            return enclosed(
                members.map { text(.string($0.key), indent: "") + ": " + text($0.value, indent: inner) }, "{", "}")
        }
    }
}
