// The mirrors and insecure registries of a host, according to flags, Docker's daemon.json and podman's registries.conf.
import HTTPClient
package import Images

package struct RegistryHosts: Sendable {
    /// A `[[registry]]` of registries.conf.
    private struct Rule: Sendable {
        /// `host[/path]` or `*.domain`.
        let prefix: String
        /// With the path that replaces the prefix as `repository`.
        var mirrors: [RegistryMirror]
        /// The prefix, if the rule calls it insecure. One with a path matches no registry: TLS is chosen for a whole host.
        let insecureHost: String?

        /// The rest of the name, empty or beginning with a slash; nil when the rule is for others.
        func remainder(of repository: RepositoryName) -> String? {
            if prefix.hasPrefix("*.") {
                return repository.registry.hasSuffix(prefix.dropFirst()) ? "/" + repository.path : nil
            }
            let name = repository.description
            return (name + "/").hasPrefix(prefix + "/") ? String(name.dropFirst(prefix.count)) : nil
        }
    }

    private var ofDockerHub: [RegistryMirror] = []
    private var rules: [String: Rule] = [:]
    /// Docker's `insecure-registries`.
    private var insecureHosts: Set<String> = []
    private var insecureNetworks: [IPNetwork] = []

    package init() {}

    /// For requests whose answers must be current: a mirror may have what a tag held earlier.
    package var withoutMirrors: RegistryHosts {
        var copy = self
        copy.ofDockerHub = []
        for prefix in rules.keys { copy.rules[prefix]?.mirrors = [] }
        return copy
    }

    func isMirror(_ host: String) -> Bool {
        (ofDockerHub + rules.values.flatMap(\.mirrors)).contains { $0.host == host }
    }

    /// Whether the host's files have this very `host[:port]`, as a mirror or as an insecure registry.
    func names(_ host: String) -> Bool {
        isMirror(host) || insecureHosts.contains(host) || rules.values.contains { $0.insecureHost == host }
    }

    /// Whether a registry may be reached without verification, or by plain HTTP. `name` is `host[:port]`.
    func isInsecure(_ name: String) -> Bool {
        if insecureHosts.contains(name) || rules.values.contains(where: { $0.insecureHost == name }) { return true }
        return WebAddress("https://" + name).map { address in insecureNetworks.contains { $0.contains(address.host) } }
            ?? false
    }

    /// Adds the values of `--container-registry-mirror` before all others. As in BuildKit, a path leads the names of
    /// repositories. A value that can't be used is skipped with a warning.
    package mutating func add(flags texts: [String], warn: (String) -> Void) {
        let mirrors = texts.compactMap { text -> RegistryMirror? in
            do throws(ConfigError) {
                let address = try Self.address(text)
                guard address.scheme == .https else {
                    throw ConfigError(
                        "the flag takes HTTPS mirrors only. Put it into `registry-mirrors` of /etc/docker/daemon.json")
                }
                let path = address.path.split(separator: "/").trimmingPrefix(["v2"]).joined(separator: "/")
                guard path.isEmpty || RegistryMirror.isPath(path) else { throw Self.invalid(text) }
                return RegistryMirror(host: address.hostAndPort, repository: path.isEmpty ? "" : path + "/")
            } catch {
                let shown = text.contains("@") ? SourceAddress.redacted(Self.withScheme(text)) : text
                warn("--container-registry-mirror=\(shown) is not used: \(error.reason)")
                return nil
            }
        }
        ofDockerHub.insert(contentsOf: mirrors, at: 0)
    }

    /// In the order in which they are asked: Docker's, then those of the longest matching prefix.
    package func mirrors(of repository: RepositoryName) -> [RegistryMirror] {
        func placed(_ mirrors: [RegistryMirror], _ remainder: String) -> [RegistryMirror] {
            mirrors.compactMap { mirror in
                var mirror = mirror
                mirror.repository = String((mirror.repository + remainder).drop { $0 == "/" })
                let isItself = mirror.host == repository.registry && mirror.repository == repository.path
                return mirror.repository.isEmpty || isItself ? nil : mirror
            }
        }
        let docker = repository.registry == RepositoryName.dockerHub ? placed(ofDockerHub, repository.path) : []
        let matches = rules.values.compactMap { rule in rule.remainder(of: repository).map { (rule, $0) } }
        guard
            let (rule, remainder) = matches.max(by: {
                ($0.0.prefix.count, $0.0.prefix) < ($1.0.prefix.count, $1.0.prefix)
            })
        else { return docker }
        return docker + placed(rule.mirrors, remainder)
    }

    /// Takes `registry-mirrors` and `insecure-registries`, or nothing if it throws.
    package mutating func add(daemonConfig bytes: [UInt8]) throws(ConfigError) {
        let root = try JSONConfig.parse(bytes)
        let insecure = try root.strings("insecure-registries").compactMap {
            $0.split(separator: "://").last?.lowercased()
        }
        ofDockerHub += try root.strings("registry-mirrors").map { text throws(ConfigError) in
            let address = try Self.address(text)
            let path = address.path.split(separator: "/").map { "/" + $0 }.joined()
            let isInsecure = insecure.contains(address.hostAndPort)
            return RegistryMirror(
                host: address.hostAndPort, basePath: path == "/v2" ? "" : path, repository: "",
                security: address.scheme == .http ? .plainHTTP : isInsecure ? .insecure : .standard)
        }
        insecureHosts.formUnion(insecure.compactMap { Self.name($0) })
        insecureNetworks += insecure.filter { $0.contains("/") }.compactMap(IPNetwork.init)
    }

    /// Takes each `[[registry]]`, or nothing if it throws. It replaces that of an earlier file with the same prefix.
    package mutating func add(registriesConf bytes: [UInt8]) throws(ConfigError) {
        var added: [String: Rule] = [:]
        for table in try TOMLConfig.parse(bytes).array("registry") {
            let location = Self.name(try table.string("location"))
            guard let prefix = Self.name(try table.string("prefix")) ?? location else {
                throw ConfigError("a [[registry]] has neither prefix nor location")
            }
            let isDigestOnly = try table.isTrue("mirror-by-digest-only")
            var mirrors = try table.array("mirror").map { entry throws(ConfigError) in
                var mirror = try Self.mirror(entry)
                mirror.servesTags = try entry.string("pull-from-mirror") != "digest-only" && !isDigestOnly
                return mirror
            }
            if let location, location != prefix { mirrors.append(try Self.mirror(table)) }
            let isInsecure = try table.isTrue("insecure") && location ?? prefix == prefix
            let rule = Rule(prefix: prefix, mirrors: mirrors, insecureHost: isInsecure ? prefix : nil)
            if added[prefix] == nil { added[prefix] = rule }
        }
        rules.merge(added) { $1 }
    }

    private static func name(_ text: String?) -> String? {
        let name = text?.split(separator: "/").joined(separator: "/") ?? ""
        return name.isEmpty ? nil : name
    }

    private static func mirror(_ table: ConfigValue) throws(ConfigError) -> RegistryMirror {
        guard let location = try table.string("location") else { throw ConfigError("a mirror has no location") }
        let address = try address(location)
        let path = name(address.path) ?? ""
        guard path.isEmpty || RegistryMirror.isPath(path) else { throw invalid(location) }
        let isInsecure = try table.isTrue("insecure")
        return RegistryMirror(
            host: address.hostAndPort, repository: path,
            security: address.scheme == .http ? .plainHTTP : isInsecure ? .insecure : .standard)
    }

    private static func address(_ text: String) throws(ConfigError) -> WebAddress {
        guard let address = WebAddress(withScheme(text)), address.target == address.path else { throw invalid(text) }
        return address
    }

    private static func withScheme(_ text: String) -> String { text.contains("://") ? text : "https://" + text }

    private static func invalid(_ text: String) -> ConfigError {
        let shown = PrintableText.quoted(SourceAddress.redacted(withScheme(text)))
        return ConfigError("the mirror \(shown) must be HOST[:PORT][/PATH], without a user name or query")
    }
}
