// One rule of an issuer: the claims that a token must have, and what its job gets.
import YAML

package struct LoginRule: Equatable, Sendable {
    package struct Condition: Equatable, Sendable {
        package let claim: String
        /// One of them has to match.
        package let patterns: [ClaimPattern]
        let place: SettingsPlace
    }

    package enum Scope: String, CaseIterable, Sendable { case auto, protected, review, none }

    /// Leaves room for the repository in a certificate's name.
    private static let nameBytesMax = 20
    private static let booleanClaims: Set = ["ref_protected", "environment_protected"]
    private static let lifetimeRange: ClosedRange<Duration> = .seconds(1) ... .seconds(86_400)

    package let buildClass: String
    /// The first label of its jobs' names.
    package let name: String
    package private(set) var conditions: [Condition] = []
    /// Nil: by the token.
    package let lifetime: Duration?
    package let scope: Scope
    package let place: SettingsPlace

    /// Nil unless the rule names the claim.
    package func patterns(of claim: String) -> [ClaimPattern]? { conditions.first { $0.claim == claim }?.patterns }

    /// Whether the rule has `scope: protected`, and relies on GitHub's `ref_protected` to say which branches that is for.
    package func protectsEveryBranch(of kind: IssuerSettings.Kind) -> Bool {
        kind == .github && scope == .protected && patterns(of: "ref_protected") != nil
            && patterns(of: "ref")?.contains { $0.covers(ClaimPattern("refs/heads/*")) } != false
    }

    init(_ section: SectionReader, _ kind: IssuerSettings.Kind, classes: [String], allowsAnyOwner: Bool)
        throws(SettingsError)
    {
        place = SettingsPlace(line: section.node.line, column: section.node.column)
        buildClass = try section.buildClass(among: classes)
        name = try section.name("name") ?? kind.rawValue
        guard !name.contains("."), name.utf8.count <= Self.nameBytesMax else {
            throw section.refuse(
                "name", section.value("name") ?? section.node, "is `\(name)`.",
                "Write up to \(Self.nameBytesMax) characters without dots; the repository's name is appended.")
        }
        lifetime = try section.span("lifetime", in: Self.lifetimeRange)
        scope = try section.word("scope", Scope.self) ?? .auto
        let claims = try section.required("claims", section.value("claims"))
        guard case .mapping(let pairs) = claims.content else { throw section.wrong("claims", claims, "a mapping", nil) }
        for pair in pairs { conditions.append(try Self.condition(pair, section)) }
        let owners = Self.ownerClaims(kind)
        let hint = "Add one of \(owners.joined(separator: ", ")), without `*` before its first slash."
        guard conditions.contains(where: { !$0.patterns.contains(where: \.matchesEverything) }) else {
            throw section.refuse("claims", claims, "has no condition.", hint)
        }
        guard
            allowsAnyOwner
                || conditions.contains(where: {
                    owners.contains($0.claim) && $0.patterns.allSatisfy(\.fixesFirstSegment)
                })
        else {
            throw section.refuse(
                "claims", claims, "would admit the jobs of any owner.",
                hint + " If you trust all users of a private issuer, set its `anyOwner: true`.")
        }
    }

    private static func condition(_ pair: SettingsPair, _ section: SectionReader) throws(SettingsError) -> Condition {
        let items = if case .list(let items) = pair.value.content { items } else { [pair.value] }
        guard !items.isEmpty else {
            throw section.refuse("claims", pair.value, "has a list that is empty.", "List the allowed values.")
        }
        var patterns: [ClaimPattern] = []
        for item in items {
            guard let text = item.scalar else {
                throw section.refuse(
                    "claims", item, "has \(item.kind) for `\(SettingsText.shown(pair.key))`.",
                    "Write a single value or a list of them, and nested claims with dots.")
            }
            patterns.append(ClaimPattern(try value(text, item, of: pair.key, section)))
        }
        return Condition(
            claim: pair.key, patterns: patterns, place: SettingsPlace(line: pair.line, column: pair.column))
    }

    /// YAML has many spellings of each boolean, and tokens one. A branch may be called `no`, so those count only in a boolean claim.
    private static func value(_ text: String, _ item: SettingsNode, of claim: String, _ section: SectionReader)
        throws(SettingsError) -> String
    {
        guard booleanClaims.contains(claim), text != "*" else {
            guard case .scalar(_, isPlain: true) = item.content else { return text }
            return ["True", "TRUE", "False", "FALSE"].contains(text) ? text.lowercased() : text
        }
        guard let value = YAMLText.bool(text) else {
            throw section.refuse(
                "claims", item, "has `\(SettingsText.shown(text))` for `\(claim)`, so the rule can never match.",
                "Write true or false.")
        }
        return "\(value)"
    }

    /// Claims whose values another user of the issuer can't get.
    private static func ownerClaims(_ kind: IssuerSettings.Kind) -> [String] {
        switch kind {
        case .github: ["repository_id", "repository_owner_id", "enterprise_id", "repository", "repository_owner"]
        case .gitlab: ["project_id", "namespace_id", "project_path", "namespace_path"].flatMap { [$0, "job_" + $0] }
        case .kubernetes: ["namespace", "sub"]
        }
    }
}
