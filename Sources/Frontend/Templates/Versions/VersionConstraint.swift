// One condition on a version, such as ">=1.2" or "~2.x": the rules of Masterminds/semver 3.3, which werf uses.

struct VersionConstraint {
    enum Operator: String {
        case equal = "="
        case notEqual = "!="
        case greater = ">"
        case less = "<"
        case greaterOrEqual = ">="
        case equalOrGreater = "=>"
        case lessOrEqual = "<="
        case equalOrLess = "=<"
        case tilde = "~"
        case tildeGreater = "~>"
        case caret = "^"
    }

    /// What the version leaves open: "*" all, "1" or "1.x" the minor number, "1.2" or "1.2.x" the patch number.
    private enum Gap {
        case none
        case all
        case minor
        case patch
    }

    private let comparison: Operator
    private let bound: SemanticVersion
    private let gap: Gap

    init?(_ comparison: Operator, _ text: String) {
        let written = text.hasBytePrefix("v") ? text.bytes(1..<text.utf8.count) : text
        // The prerelease begins at the first hyphen.
        let core = written.parts(separatedBy: "+", limit: 2)[0].parts(separatedBy: "-", limit: 2)
        let numbers = core[0].parts(separatedBy: ".")
        guard numbers.count <= 3, numbers.allSatisfy({ Self.isWild($0) || SemanticVersion.isNumber($0) }) else {
            return nil
        }
        let known = numbers.prefix { !Self.isWild($0) }
        let full = (known + Array(repeating: "0", count: 3 - known.count)).joined(separator: ".")
        guard let bound = SemanticVersion(core.count > 1 ? full + "-" + core[1] : full) else { return nil }
        self.bound = bound
        self.comparison = comparison
        gap = [.all, .minor, .patch, .none][known.count]
    }

    private static func isWild(_ number: String) -> Bool {
        ["x", "X", "*"].contains(number)
    }

    /// Prereleases are only for those who name one.
    func allows(_ version: SemanticVersion) -> Bool {
        if !version.prerelease.isEmpty, bound.prerelease.isEmpty, comparison != .notEqual || gap != .none {
            return false
        }
        let order = version.order(bound)
        switch comparison {
        case .equal: return gap == .none ? order == 0 : order >= 0 && isNear(version)
        case .notEqual: return isDifferent(version, order)
        case .greater: return isAbove(version, order)
        case .less: return order < 0
        case .greaterOrEqual, .equalOrGreater: return order >= 0
        case .lessOrEqual, .equalOrLess: return isWithin(version, order)
        case .tilde, .tildeGreater: return order >= 0 && isNear(version)
        case .caret: return order >= 0 && isCompatible(version)
        }
    }

    private func isDifferent(_ version: SemanticVersion, _ order: Int) -> Bool {
        guard gap == .minor || gap == .patch else { return order != 0 }
        if version.major != bound.major { return true }
        guard gap == .patch else { return false }
        return version.minor != bound.minor || version.prerelease != bound.prerelease
    }

    /// 11.1 is not above 11, and 11.1.1 not above 11.1.
    private func isAbove(_ version: SemanticVersion, _ order: Int) -> Bool {
        guard gap == .minor || gap == .patch, version.major == bound.major else { return order > 0 }
        return gap == .patch && version.minor > bound.minor
    }

    /// 11.1 is still within 11, and 11.1.1 within 11.1; nothing but 0 is within "*".
    private func isWithin(_ version: SemanticVersion, _ order: Int) -> Bool {
        guard gap != .none else { return order <= 0 }
        guard version.major == bound.major else { return version.major < bound.major }
        return gap == .minor || version.minor <= bound.minor
    }

    private func isNear(_ version: SemanticVersion) -> Bool {
        let isZero = bound.major == 0 && bound.minor == 0 && bound.patch == 0
        if isZero, gap == .none || gap == .all { return true }
        return version.major == bound.major && (gap == .minor || version.minor == bound.minor)
    }

    /// The first number that is not 0 stays.
    private func isCompatible(_ version: SemanticVersion) -> Bool {
        guard version.major == bound.major else { return false }
        if bound.major > 0 || gap == .minor { return true }
        guard version.minor == bound.minor else { return false }
        return bound.minor > 0 || gap == .patch || version.patch == bound.patch
    }
}
