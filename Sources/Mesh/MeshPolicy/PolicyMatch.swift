// `weft mesh policy match`: the rule of each issuer that a job with given claims would match.
import CommandSupport
import MeshAccess
import OIDC
import Reports
import Settings

package struct PolicyMatch: Encodable, Sendable {
    package struct Rule: Encodable, Sendable {
        /// From 1, within its issuer.
        package let number: Int
        package let line: Int
        package let text: String
        /// Empty for the rule that matches.
        package let mismatches: [String]
    }

    /// Its URL, or `kubernetes` for the nodes' own cluster.
    package let issuer: String
    /// Up to the one that matches.
    package let rules: [Rule]
    package let `class`: String?
    /// `protected`, `review` or `none`.
    package let scope: String?
    package let name: String?

    /// - Parameter claims: with `iss`, only that issuer is tried.
    package static func all(of claims: GivenClaims, in yaml: String, source: String) throws -> [Self] {
        var issuers = try SettingsFile.policy(yaml, at: source).login?.issuers ?? []
        guard !issuers.isEmpty else { throw UsageError("\(source) has no `login`, so no job can log in") }
        if let url = claims.claims["iss"].map(IssuerSettings.normalized) {
            let named = issuers.filter { $0.url == url }
            issuers = named.isEmpty ? issuers.filter { $0.url == nil } : named
            guard !issuers.isEmpty else {
                throw UsageError("`iss` is `\(HarmlessText.title(url))`, which is not in `login.issuers` of \(source)")
            }
        }
        return issuers.map { Self(RuleChoice(claims.claims, $0), $0) }
    }

    private init(_ choice: RuleChoice, _ settings: IssuerSettings) {
        issuer = settings.url ?? settings.kind.rawValue
        rules = zip(settings.rules, choice.mismatches + [[]]).enumerated().map { index, pair in
            Rule(
                number: index + 1, line: pair.0.place.line, text: PolicyText.text(of: pair.0, kind: settings.kind),
                mismatches: pair.1)
        }
        self.class = choice.rule?.buildClass
        scope = choice.rule.map { _ in choice.isProtected.map { $0 ? "protected" : "review" } ?? "none" }
        name = choice.name
    }
}

/// Claims from the command line. Nothing about them is verified.
package struct GivenClaims: Sendable {
    fileprivate var claims = TokenClaims([:])

    /// - Parameters:
    ///   - document: a token, or its claims as a JSON object.
    ///   - assignments: `NAME=VALUE`, which replace those of the document.
    package init(document: String?, assignments: [String]) throws {
        if let document {
            let token = try? IDToken(document.filter { !$0.isWhitespace && $0 != "\u{FEFF}" })
            guard let read = token?.claims ?? TokenClaims(json: Array(document.utf8)) else {
                throw UsageError("--claims names neither an OIDC token nor a JSON object")
            }
            claims = read
        }
        for text in assignments {
            guard let sign = text.firstIndex(of: "="), sign != text.startIndex else {
                // The text is not repeated: it may be a token.
                throw UsageError("write each claim as NAME=VALUE, and pass a token's file with --claims")
            }
            let name = String(text[..<sign])
            let value = String(text[sign...].dropFirst())
            // Rules have short names for these two, which tokens do not.
            let long = ["namespace": "kubernetes.io.namespace", "serviceaccount": "kubernetes.io.serviceaccount.name"]
            claims[long[name] ?? name] = value
        }
    }
}
