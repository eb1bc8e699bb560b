// Writes a policy in one spelling, with a line for each class, issuer, rule and builder, and compares two such texts.

package enum PolicyText {
    /// YAML that reads as the same policy. Keys with their default values are left out.
    package static func of(_ policy: Policy) -> String {
        var lines = ["classes:"] + classes(of: policy).map { "  " + $0 }
        if let login = policy.login {
            lines += ["login:", "  issuers:"] + login.issuers.flatMap(Self.lines)
            if !login.builders.isEmpty { lines += ["  builders:"] + login.builders.map { "    - " + text(of: $0) } }
        }
        return lines.map { $0 + "\n" }.joined()
    }

    /// The elements of `classes`, as lines of YAML.
    package static func classes(of policy: Policy, hasMemory: Bool = true) -> [String] {
        policy.classes.map {
            "- " + text(of: $0, hasMemory: hasMemory && $0.memory != CapacitySettings.unlimited.memory)
        }
    }

    /// The lines that differ, after `- ` or `+ `, below the unchanged headings that they belong to. Empty for equal texts.
    package static func difference(from old: String, to new: String) -> [String] {
        let before = old.split(separator: "\n")
        let after = new.split(separator: "\n")
        var removed: Set<Int> = []
        var added: Set<Int> = []
        // Bytes are compared, as they are for claims.
        for change in after.difference(from: before, by: { $0.utf8.elementsEqual($1.utf8) }) {
            switch change {
            case .remove(let offset, _, _): removed.insert(offset)
            case .insert(let offset, _, _): added.insert(offset)
            }
        }
        var printer = Printer()
        var left = 0
        var right = 0
        while left < before.count || right < after.count {
            if removed.contains(left) {
                printer.add(before[left], mark: "- ")
                left += 1
            } else if added.contains(right) {
                printer.add(after[right], mark: "+ ")
                right += 1
            } else {
                printer.add(after[right], mark: nil)
                left += 1
                right += 1
            }
        }
        return printer.lines
    }

    /// Holds an unchanged line back until a changed one that is indented below it follows.
    private struct Printer {
        private(set) var lines: [String] = []
        private var headings: [Substring] = []

        mutating func add(_ line: Substring, mark: String?) {
            headings.removeAll { Self.depth($0) >= Self.depth(line) }
            guard let mark else { return headings.append(line) }
            lines += headings.map { "  " + $0 } + [mark + line]
            headings = []
        }

        private static func depth(_ line: Substring) -> Int { line.prefix { $0 == " " }.count }
    }

    private static func text(of item: BuildClass, hasMemory: Bool) -> String {
        mapping([
            ("name", scalar(item.name)),
            ("network", item.network == .nat ? nil : item.network.rawValue),
            ("users", item.users == .own ? nil : item.users.rawValue),
            ("publish", list(item.publish.map(\.description))),
            ("memory", hasMemory ? "\(ByteSize(bytes: item.memory))" : nil),
            ("processes", item.processes == BuildClass.usualProcesses ? nil : "\(item.processes)"),
            ("time", item.time == BuildClass.usualTime ? nil : "\(TimeSpan(item.time))"),
            ("shellTime", item.shellTime == BuildClass.usualShellTime ? nil : "\(TimeSpan(item.shellTime))"),
            ("reuse", list(item.reuse)),
            ("reuseSecrets", item.reusesSecrets ? "true" : nil),
            ("registries", item.registries.map { list($0) ?? "[]" }),
        ])
    }

    /// `url` comes first where there is one, since the first line is the heading of the issuer's changes.
    private static func lines(of issuer: IssuerSettings) -> [String] {
        let keys = entries([
            ("url", issuer.url.map(scalar)), ("kind", issuer.kind.rawValue), ("keysURL", issuer.keysURL.map(scalar)),
            ("authority", issuer.authority.map(scalar)), ("tokenFile", issuer.tokenFile.map(scalar)),
            ("anyOwner", issuer.allowsAnyOwner ? "true" : nil), ("uncheckedClaims", list(issuer.uncheckedClaims)),
        ])
        return keys.enumerated().map { ($0 == 0 ? "    - " : "      ") + $1 } + ["      rules:"]
            + issuer.rules.map { "        - " + text(of: $0, kind: issuer.kind) }
    }

    package static func text(of rule: LoginRule, kind: IssuerSettings.Kind) -> String {
        let claims = rule.conditions.sorted { $0.claim < $1.claim }.map { condition -> (String, String?) in
            let values = condition.patterns.map(\.description)
            return (scalar(condition.claim), values.count == 1 ? scalar(values[0]) : list(values))
        }
        return mapping([
            ("class", scalar(rule.buildClass)), ("name", rule.name == kind.rawValue ? nil : scalar(rule.name)),
            ("scope", rule.scope == .auto ? nil : rule.scope.rawValue),
            ("lifetime", rule.lifetime.map { "\(TimeSpan($0))" }), ("claims", mapping(claims)),
        ])
    }

    private static func text(of builder: LoginSettings.Builder) -> String {
        mapping([
            ("class", builder.buildClass.map(scalar)), ("address", scalar("\(builder.address)")),
            ("authority", builder.authority.map(scalar)),
        ])
    }

    private static func entries(_ pairs: [(String, String?)]) -> [String] {
        pairs.compactMap { key, value in value.map { "\(key): \($0)" } }
    }

    private static func mapping(_ pairs: [(String, String?)]) -> String {
        "{" + entries(pairs).joined(separator: ", ") + "}"
    }

    private static func list(_ items: [String]) -> String? {
        items.isEmpty ? nil : "[" + items.map(scalar).joined(separator: ", ") + "]"
    }

    /// Without quotes, the readers take these for nothing, or change their case.
    private static let reserved: Set = ["", "null", "Null", "NULL", "True", "TRUE", "False", "FALSE"]

    private static func scalar(_ text: String) -> String {
        let isWord = text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "_./-".contains($0)) }
        if isWord, !reserved.contains(text), !text.hasPrefix("-") { return text }
        if text.utf8.allSatisfy({ (0x20...0x7E).contains($0) }) { return "'" + text.replacing("'", with: "''") + "'" }
        let escaped = text.unicodeScalars.map { scalar in
            let digits = String(scalar.value, radix: 16)
            let isPlain = (0x20...0x7E).contains(scalar.value) && scalar != "\"" && scalar != "\\"
            return isPlain ? String(scalar) : "\\U" + String(repeating: "0", count: 8 - digits.count) + digits
        }
        return "\"" + escaped.joined() + "\""
    }
}
