// What `semverCompare` asks of a version: conditions that hold together, in alternatives between `||`.

struct VersionRange {
    private var alternatives: [[VersionConstraint]] = []

    /// nil when the text is no range.
    init?(_ text: String) {
        for part in text.parts(separatedBy: "||") {
            var reader = VersionRangeReader(rest: Array(part.unicodeScalars)[...])
            guard let constraints = reader.read() else { return nil }
            alternatives.append(constraints)
        }
    }

    func allows(_ version: SemanticVersion) -> Bool {
        alternatives.contains { constraints in constraints.allSatisfy { $0.allows(version) } }
    }
}

/// Conditions with spaces or a comma between them: ">= 1.2, < 3 != 2.5", "1.2 - 1.4".
private struct VersionRangeReader {
    var rest: ArraySlice<Unicode.Scalar>

    mutating func read() -> [VersionConstraint]? {
        var constraints: [VersionConstraint] = []
        var isSeparated = true
        _ = skipSpaces()
        while isSeparated {
            let comparison = takeOperator()
            _ = skipSpaces()
            let first = takeVersion()
            isSeparated = skipSpaces()
            if comparison == nil, isSeparated, takeHyphen() {
                guard let low = VersionConstraint(.greaterOrEqual, first),
                    let high = VersionConstraint(.lessOrEqual, takeVersion())
                else { return nil }
                constraints += [low, high]
                isSeparated = skipSpaces()
            } else {
                guard let constraint = VersionConstraint(comparison ?? .equal, first) else { return nil }
                constraints.append(constraint)
            }
            if rest.first == "," {
                rest.removeFirst()
                _ = skipSpaces()
                isSeparated = true
            } else if rest.isEmpty {
                return constraints
            }
        }
        return nil
    }

    private mutating func skipSpaces() -> Bool {
        let spaces = rest.prefix(while: \.isGoSpace).count
        rest.removeFirst(spaces)
        return spaces > 0
    }

    /// The hyphen of a range stands between spaces.
    private mutating func takeHyphen() -> Bool {
        guard rest.first == "-", rest.dropFirst().first?.isGoSpace == true else { return false }
        rest.removeFirst()
        return skipSpaces()
    }

    private mutating func takeOperator() -> VersionConstraint.Operator? {
        for count in [2, 1] {
            let text = String(String.UnicodeScalarView(rest.prefix(count)))
            guard let found = VersionConstraint.Operator(rawValue: text) else { continue }
            rest.removeFirst(text.unicodeScalars.count)
            return found
        }
        return nil
    }

    private mutating func takeVersion() -> String {
        let version = rest.prefix { !$0.isGoSpace && !",=!<>~^".unicodeScalars.contains($0) }
        rest.removeFirst(version.count)
        return String(String.UnicodeScalarView(version))
    }
}
