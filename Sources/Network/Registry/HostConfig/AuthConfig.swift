// The content of Docker's config.json, podman's auth.json or DOCKER_AUTH_CONFIG, and which entry a repository gets.
import GoCompat
import HTTPClient
import Images

package struct AuthConfig {
    /// A helper program, and the server names to ask it for, in order.
    struct HelperQuery: Equatable {
        let helper: String
        let servers: [String]
    }

    private let auths: [(key: AuthKey, entry: ConfigValue)]
    private let helpers: [(key: AuthKey, name: String)]
    private let store: String

    /// Docker Hub's name in `config.json`, for historical reasons.
    static let dockerHubKey = "https://index.docker.io/v1/"

    package init(_ bytes: [UInt8]) throws(ConfigError) {
        let root = try JSONConfig.parse(bytes)
        auths = try root.map("auths").map { (AuthKey($0.key), $0.value) }.sorted { $0.0 < $1.0 }
        helpers = try root.map("credHelpers").map { member throws(ConfigError) in
            switch member.value {
            case .string(let name): (AuthKey(member.key), name)
            case .null: (AuthKey(member.key), "")
            default: throw ConfigError("the values of \"credHelpers\" must be strings")
            }
        }.sorted { $0.0 < $1.0 }
        store = try root.string("credsStore") ?? ""
    }

    /// Nil when the file itself has the credentials: an empty name in `credHelpers` overrides `credsStore`.
    func helperQuery(_ host: String, _ repository: String?) -> HelperQuery? {
        let helper = helpers.first { $0.key.covers(host, repository) }?.name ?? store
        guard !helper.isEmpty else { return nil }
        // `docker login HOST/PATH` keeps the secret under that name, and leaves an empty entry in the file.
        let specific = (auths.map(\.key) + helpers.map(\.key)).filter {
            !$0.path.isEmpty && $0.covers(host, repository)
        }
        let general = host == RepositoryName.dockerHub ? Self.dockerHubKey : host
        return HelperQuery(helper: helper, servers: (specific.min().map { [$0.text] } ?? []) + [general])
    }

    /// The entry with the most specific key that covers the repository.
    package func credential(_ host: String, _ repository: String?) throws(ConfigError) -> Credential? {
        for (key, entry) in auths where key.covers(host, repository) {
            if let credential = try Self.credential(entry, host) { return credential }
        }
        return nil
    }

    /// Docker ignores the path of a key, and takes any entry of the host. Here they have to agree.
    package func soleCredential(_ host: String) -> Credential? {
        let found = auths.filter { $0.key.host == host.lowercased() }.compactMap {
            try? Self.credential($0.entry, host)
        }
        return found.allSatisfy { $0 == found.first } ? found.first : nil
    }

    private static func credential(_ entry: ConfigValue, _ host: String) throws(ConfigError) -> Credential? {
        if let token = try entry.string("registrytoken"), !token.isEmpty {
            guard TokenService.isToken(token) else {
                throw ConfigError("registrytoken of \(PrintableText.escaped(host)) isn't a token")
            }
            return .registryToken(token)
        }
        if let token = try entry.string("identitytoken"), !token.isEmpty { return .identityToken(token) }
        let auth = try entry.string("auth") ?? ""
        if let credential = decoded(auth) { return credential }
        if let user = try entry.string("username"), !user.isEmpty {
            return .password(user: user, password: try entry.string("password") ?? "")
        }
        guard auth.isEmpty else {
            throw ConfigError("auth of \(PrintableText.escaped(host)) isn't the base64 of name:password")
        }
        return nil
    }

    /// The value of `auth`.
    static func encoded(user: String, password: String) -> String {
        Base64.encode(Array("\(user):\(password)".utf8))
    }

    /// Go skips line breaks in base64, and Docker drops NUL bytes around the password.
    private static func decoded(_ auth: String) -> Credential? {
        guard let data = Base64.decode(lines: auth, padding: .atLeast),
            let colon = data.firstIndex(of: UInt8(ascii: ":")),
            let user = String(validating: data[..<colon], as: UTF8.self),
            let password = String(validating: data[(colon + 1)...], as: UTF8.self)
        else { return nil }
        return .password(user: user, password: password[...].trimming { $0 == "\0" })
    }
}

/// A key of `auths` or `credHelpers`: `[scheme://]host[/path]`. The most specific sorts first.
struct AuthKey: Comparable {
    let text: String
    let host: String
    let path: String

    private static let dockerHubAliases = ["index.docker.io", Endpoint.dockerHubHost]

    init(_ text: String) {
        self.text = text
        let parts = (text.range(ofFirst: "://").map { text[$0.upperBound...] } ?? text[...]).split(separator: "/")
        let host = parts.first?.lowercased() ?? ""
        self.host = Self.dockerHubAliases.contains(host) ? RepositoryName.dockerHub : host
        let path = parts.dropFirst().joined(separator: "/")
        // Old clients wrote the address of the API.
        self.path = path == "v1" || path == "v2" ? "" : path
    }

    func covers(_ host: String, _ repository: String?) -> Bool {
        self.host == host.lowercased() && (path.isEmpty || ((repository ?? "") + "/").hasPrefix(path + "/"))
    }

    /// Among keys of one path, the spelling that `docker login` writes comes first.
    private var rank: Int { text == AuthConfig.dockerHubKey ? 0 : text == host ? 1 : 2 }

    static func < (left: AuthKey, right: AuthKey) -> Bool {
        (-left.path.count, left.rank, left.text) < (-right.path.count, right.rank, right.text)
    }
}
