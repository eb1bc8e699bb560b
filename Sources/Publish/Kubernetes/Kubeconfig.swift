// A kubeconfig as text → clusters, users, and contexts that join them.
import YAML

/// Several files count as one, where what stands first goes.
struct Kubeconfig: Sendable {
    /// Bytes that stand in the config, or a file of them.
    enum Bytes: Hashable, Sendable {
        case base64(String)
        case file(String)
    }

    struct Cluster: Hashable, Sendable {
        var server: String
        var authority: Bytes?
        var skipsVerification = false
        /// Keys that would change where requests go, and that are not known here.
        var unknown: [String] = []
    }

    struct User: Hashable, Sendable {
        var certificate: Bytes?
        var key: Bytes?
        var token: String?
        var tokenFile: String?
        var exec: CredentialCommand?
        var unknown: [String] = []
    }

    struct Context: Hashable, Sendable {
        var cluster: String
        var user: String
        var namespace: String?
    }

    private(set) var clusters: [String: Cluster] = [:]
    private(set) var users: [String: User] = [:]
    private(set) var contexts: [String: Context] = [:]
    private(set) var current: String?
    /// Entries of `contexts` that were left out: a scan of all contexts would miss their clusters.
    private(set) var unreadableContextCount = 0

    /// Bytes of one file.
    static let bytesMax = 1 << 20

    init(bytes: [UInt8], folder: String) throws(KubernetesError) {
        try self.init(YAMLText.decode(bytes) ?? String(decoding: bytes, as: UTF8.self), folder: folder)
    }

    /// - Parameter folder: paths in the file begin there.
    init(_ text: String, folder: String) throws(KubernetesError) {
        let root: YAMLValue?
        do {
            root = try YAMLValue.parse(text, keys: .textAndQuoting)
        } catch { throw KubernetesError("it is not valid YAML") }
        guard let root, root.isMapping else { throw KubernetesError("it has no clusters, users and contexts") }
        let place = Place(folder: folder)
        clusters = Self.named(root["clusters"], "cluster") { place.cluster($0) }
        users = Self.named(root["users"], "user") { place.user($0) }
        contexts = Self.named(root["contexts"], "context") { node in
            Context(
                cluster: node["cluster"]?.text ?? "", user: node["user"]?.text ?? "", namespace: node["namespace"]?.text
            )
        }
        unreadableContextCount = (root["contexts"]?.items ?? []).count - contexts.count
        current = root["current-context"]?.text
    }

    private static func named<Value>(
        _ list: YAMLValue?, _ key: String, _ value: (YAMLValue) -> Value?
    ) -> [String: Value] {
        var found: [String: Value] = [:]
        for item in list?.items ?? [] {
            guard let name = item["name"]?.text, found[name] == nil, let node = item[key] else { continue }
            found[name] = value(node)
        }
        return found
    }

    mutating func add(_ later: Kubeconfig) {
        clusters.merge(later.clusters) { first, _ in first }
        users.merge(later.users) { first, _ in first }
        contexts.merge(later.contexts) { first, _ in first }
        current = current ?? later.current
        unreadableContextCount += later.unreadableContextCount
    }

    /// - Parameter context: nil for the current one.
    func choice(_ context: String?) throws(KubernetesError) -> (cluster: Cluster, user: User) {
        guard let name = context ?? current else {
            throw KubernetesError("it has no current context: specify one, as in kubernetes://NAMESPACE:CONTEXT")
        }
        guard let chosen = contexts[name] else {
            let known = contexts.keys.sorted().prefix(Self.shownMax).joined(separator: ", ")
            throw KubernetesError("it has no context \"\(name)\"; it has \(known.isEmpty ? "none" : known)")
        }
        guard let cluster = clusters[chosen.cluster] else {
            throw KubernetesError("the cluster \"\(chosen.cluster)\" of its context \"\(name)\" is missing")
        }
        return (cluster, users[chosen.user] ?? User())
    }

    /// Contexts in a message.
    private static let shownMax = 10
}

/// Reads the parts of a file.
private struct Place {
    let folder: String

    func cluster(_ node: YAMLValue) -> Kubeconfig.Cluster? {
        guard let server = node["server"]?.text else { return nil }
        return Kubeconfig.Cluster(
            server: server, authority: bytes(node, "certificate-authority"),
            skipsVerification: node["insecure-skip-tls-verify"]?.text == "true",
            unknown: present(node, ["proxy-url", "tls-server-name"]))
    }

    func user(_ node: YAMLValue) -> Kubeconfig.User {
        Kubeconfig.User(
            certificate: bytes(node, "client-certificate"), key: bytes(node, "client-key"),
            token: node["token"]?.text, tokenFile: node["tokenFile"]?.text.map(path),
            exec: node["exec"].flatMap(command), unknown: present(node, ["auth-provider", "username"]))
    }

    private func command(_ node: YAMLValue) -> CredentialCommand? {
        guard let name = node["command"]?.text else { return nil }
        let variables = (node["env"]?.items ?? []).compactMap { item in
            item["name"]?.text.map { ($0, item["value"]?.text ?? "") }
        }
        return CredentialCommand(
            // A name is looked for on the PATH, anything else is relative to the config.
            command: name.contains("/") ? path(name) : name,
            arguments: (node["args"]?.items ?? []).compactMap(\.text),
            environment: Dictionary(variables) { $1 },
            version: node["apiVersion"]?.text ?? "client.authentication.k8s.io/v1")
    }

    /// What stands in the config goes before a file.
    private func bytes(_ node: YAMLValue, _ key: String) -> Kubeconfig.Bytes? {
        if let data = node[key + "-data"]?.text { return .base64(data) }
        return node[key]?.text.map { .file(path($0)) }
    }

    private func present(_ node: YAMLValue, _ keys: [String]) -> [String] {
        keys.filter { key in node[key].map { $0.text != nil || $0.isMapping } ?? false }
    }

    private func path(_ text: String) -> String { text.hasPrefix("/") ? text : folder + "/" + text }
}

extension YAMLValue {
    /// Nil when there is nothing in it.
    fileprivate var text: String? { scalar.flatMap { $0.text.isEmpty || $0.text == "null" ? nil : $0.text } }
}
