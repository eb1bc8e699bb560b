// `login` of a node's config: the OIDC issuers whose jobs get certificates (Security.md#oidc-login).

package struct LoginSettings: Equatable, Sendable {
    /// A server for buildx.
    package struct Builder: Equatable, Sendable {
        package let address: Endpoint
        /// A file with the CA of its certificate. It may be missing: only `weft mesh login --buildx` needs it.
        package let authority: String?
    }

    package private(set) var issuers: [IssuerSettings] = []
    /// By class; nil for all other classes.
    private var builders: [String?: Builder] = [:]

    package func builder(for buildClass: String) -> Builder? { builders[buildClass] ?? builders[nil] }

    /// The rules that could give a job this name.
    package func rules(naming name: String) -> [LoginRule] {
        issuers.flatMap(\.rules).filter { name.hasPrefix($0.name + ".") }
    }

    /// - Parameter node: the rest of the config.
    init?(_ root: SectionReader, of node: NodeSettings) throws(SettingsError) {
        guard let section = try root.section("login") else { return nil }
        guard node.tls?.authorityKey != nil else {
            throw root.refuse(
                "login", section.node, "requires the CA's private key.",
                "Set `tls.authorityKey`, or move `login` to a node that has it.")
        }
        let classes = node.classes.map(\.name)
        for item in try section.required("issuers", try section.sections("issuers")) {
            try add(try IssuerSettings(item, classes: classes), from: item)
        }
        for item in try section.sections("builders") ?? [] {
            let builder = Builder(
                address: try item.required("address", try item.endpoint("address")),
                authority: try item.folder("authority")?.path)
            let buildClass = item.value("class") == nil ? nil : try item.buildClass(among: classes)
            guard builders.updateValue(builder, forKey: buildClass) == nil else {
                throw item.refuse("class", item.node, "is that of an earlier builder.", "List one for each class.")
            }
        }
        for case .client(let name) in node.principals where Set(rules(naming: name).map(\.buildClass)).count > 1 {
            throw section.refuse(
                "issuers", section.node, "lets jobs of several classes log in as `\(name)`, which has permissions.",
                "Give the permissions to a class, or give each rule a `name` of its own.")
        }
    }

    private mutating func add(_ issuer: IssuerSettings, from item: SectionReader) throws(SettingsError) {
        guard !issuers.contains(where: { $0.url == issuer.url }) else {
            throw item.refuse("url", item.node, "is that of an earlier issuer.", "Put all its rules into one entry.")
        }
        let taken = Set(issuers.flatMap(\.rules).map(\.name))
        if let rule = issuer.rules.first(where: { taken.contains($0.name) }) {
            throw item.refuse(
                "rules", item.node, "gives the same names, `\(rule.name).…`, as an earlier issuer.",
                "Set another `name` in each of these rules.")
        }
        issuers.append(issuer)
    }
}
