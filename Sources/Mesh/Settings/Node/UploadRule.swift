// `uploads` of a node's config: the registries that it may upload layers to, and with which credentials.
import Images

package struct UploadRule: Equatable, Sendable {
    /// As `RepositoryName.registry` has it.
    package let registry: String
    /// Nil: every class.
    package let classes: [String]?
    /// The directory of the node's own `config.json`; nil: the node has no credentials for these classes.
    package let dockerConfig: String?
    package let allowsPlainHTTP: Bool

    package func applies(to registry: String, buildClass: String) -> Bool {
        registry == self.registry && classes?.contains(buildClass) != false
    }

    /// - Parameter classes: nil where only the policy of the mesh will define them.
    static func all(_ root: SectionReader, classes: [BuildClass]?) throws(SettingsError) -> [UploadRule] {
        var rules: [UploadRule] = []
        for section in try root.sections("uploads") ?? [] {
            let rule = try UploadRule(section, known: classes?.map(\.name))
            if rules.contains(where: { $0.registry == rule.registry && $0.allowsPlainHTTP != rule.allowsPlainHTTP }) {
                throw section.refuse(
                    "plainHTTP", section.value("plainHTTP") ?? section.node,
                    "differs from an earlier entry for \(rule.registry).", "Give both entries the same value.")
            }
            rules.append(rule)
        }
        return rules
    }

    private init(_ section: SectionReader, known: [String]?) throws(SettingsError) {
        registry = try section.registry(try section.required("registry", section.value("registry")), "registry")
        classes = try section.names("classes")
        allowsPlainHTTP = try section.bool("plainHTTP") ?? false
        if let known { try section.requireClasses(classes ?? [], at: "classes", among: known) }
        if let node = try section.folder("dockerConfig")?.node, classes == nil {
            throw section.refuse(
                "dockerConfig", node, "requires `classes`.",
                "List the classes whose layers are uploaded with these credentials.")
        }
        dockerConfig = try section.dockerConfig(for: registry)
    }
}

extension SectionReader {
    func dockerConfig(for registry: String) throws(SettingsError) -> String? {
        guard let directory = try folder("dockerConfig") else { return nil }
        guard source.exists(directory.path + "/config.json") else {
            throw refuse(
                "dockerConfig", directory.node,
                "names \(SettingsText.shown(directory.path)), which has no config.json.",
                "Create it with `weft cr login --docker-config DIRECTORY \(registry)`.")
        }
        return directory.path
    }

    /// `HOST[:PORT]`, normalized as in the names of images.
    func registry(_ item: SettingsNode, _ key: String) throws(SettingsError) -> String {
        let text = try text(of: item, key)
        let hint = "Write it as in `registry.example.com` or `10.0.0.9:5000`, without a scheme or a path."
        // Not shown: a password may stand in it.
        guard !text.contains("@") else { throw refuse(key, item, "contains a user name or password.", hint) }
        // Without a dot or a port the host would be read as a namespace of Docker Hub.
        guard text == "localhost" || text.contains(".") || text.contains(":"), Endpoint(registry: text) != nil,
            let name = try? RepositoryName(text + "/repo")
        else { throw refuse(key, item, "has `\(SettingsText.shown(text))`, which is not a registry.", hint) }
        return name.registry
    }
}
