// One element of `login.issuers`: where its keys are, and its rules.

package struct IssuerSettings: Equatable, Sendable {
    package enum Kind: String, CaseIterable, Sendable { case github, gitlab, kubernetes }

    private static let github = "https://token.actions.githubusercontent.com"
    /// Anybody can get a token from these.
    private static let publicURLs = [github, "https://gitlab.com"]

    package let kind: Kind
    /// Without a final slash. Nil: the cluster that the node's pod runs in.
    package let url: String?
    package let keysURL: String?
    /// Paths.
    package let authority: String?
    package let tokenFile: String?
    let allowsAnyOwner: Bool
    private(set) var uncheckedClaims: [String] = []
    /// At least one.
    package private(set) var rules: [LoginRule] = []

    /// An issuer's URL as `url` has it.
    package static func normalized(_ url: String) -> String { url.hasSuffix("/") ? String(url.dropLast()) : url }

    init(_ section: SectionReader, classes: [String]) throws(SettingsError) {
        kind = try section.required("kind", try section.word("kind", Kind.self))
        url = try Self.url("url", section).map(Self.normalized) ?? (kind == .github ? Self.github : nil)
        if kind == .gitlab, url == nil { throw section.missing("url") }
        keysURL = try Self.url("keysURL", section)
        authority = try section.file("authority")
        tokenFile = try section.file("tokenFile")
        allowsAnyOwner = try section.bool("anyOwner") ?? false
        if allowsAnyOwner, let url, Self.publicURLs.contains(url) {
            throw section.refuse(
                "anyOwner", section.value("anyOwner") ?? section.node, "would admit every user of \(url).", "Remove it."
            )
        }
        for item in try section.list("uncheckedClaims") ?? [] {
            uncheckedClaims.append(try section.text(of: item, "uncheckedClaims"))
        }
        for item in try section.sections("rules") ?? [] {
            rules.append(try LoginRule(item, kind, classes: classes, allowsAnyOwner: allowsAnyOwner))
        }
        guard !rules.isEmpty else { throw section.missing("rules") }
    }

    func deadRules(in source: SettingsSource) -> [SettingsError] {
        let check = RuleCheck(kind, url: url, unchecked: uncheckedClaims)
        return rules.indices.compactMap { check.problem(of: rules[$0], after: Array(rules[..<$0]), in: source) }
    }

    func unsafeRules(in source: SettingsSource) -> [SettingsError] {
        rules.compactMap { RuleCheck(kind, url: url, unchecked: uncheckedClaims).danger(of: $0, in: source) }
    }

    private static func url(_ key: String, _ section: SectionReader) throws(SettingsError) -> String? {
        guard let (text, node) = try section.scalar(key) else { return nil }
        let host = text.dropFirst("https://".count).prefix { $0 != "/" }
        guard text.hasPrefix("https://"), Endpoint(registry: String(host)) != nil,
            text.utf8.allSatisfy({ (0x21...0x7E).contains($0) })
        else { throw section.refuse(key, node, "is not an HTTPS URL.", "Write it as in `https://gitlab.example.com`.") }
        return text
    }
}
