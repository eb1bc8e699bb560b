// Semantic versions, as `semver` gives them and `semverCompare` compares them.

struct SemanticVersion {
    /// Bytes of one that a template names.
    static let maximumBytes = 256

    let original: String
    let major: Int
    let minor: Int
    let patch: Int
    let prerelease: String
    let metadata: String

    /// "1", "1.2" and "v1.2.3" are versions too. Numbers may begin with 0, which of all releases of
    /// Masterminds/semver only 3.3 refuses.
    init?(_ text: String) {
        original = text
        let (front, metadata) = Self.cut(text, at: "+")
        let (core, prerelease) = Self.cut(front, at: "-")
        let numbers = (core.hasBytePrefix("v") ? core.bytes(1..<core.utf8.count) : core).parts(separatedBy: ".")
        guard (1...3).contains(numbers.count), numbers.allSatisfy(Self.isNumber) else { return nil }
        let values = numbers.compactMap { Int($0) }
        guard values.count == numbers.count else { return nil }
        guard prerelease.map(Self.isPrerelease) ?? true, metadata.map(Self.areIdentifiers) ?? true else { return nil }
        major = values[0]
        minor = values.count > 1 ? values[1] : 0
        patch = values.count > 2 ? values[2] : 0
        self.prerelease = prerelease ?? ""
        self.metadata = metadata ?? ""
    }

    private static func cut(_ text: String, at separator: String) -> (String, String?) {
        let parts = text.parts(separatedBy: separator, limit: 2)
        return (parts[0], parts.count > 1 ? parts[1] : nil)
    }

    static func isNumber(_ text: String) -> Bool {
        !text.isEmpty && text.utf8.allSatisfy { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
    }

    private static func areIdentifiers(_ text: String) -> Bool {
        text.parts(separatedBy: ".").allSatisfy { part in
            !part.isEmpty
                && part.unicodeScalars.allSatisfy {
                    ("0"..."9").contains($0) || ("a"..."z").contains($0) || ("A"..."Z").contains($0) || $0 == "-"
                }
        }
    }

    private static func isPrerelease(_ text: String) -> Bool {
        areIdentifiers(text)
            && text.parts(separatedBy: ".").allSatisfy { !isNumber($0) || $0 == "0" || !$0.hasBytePrefix("0") }
    }

    // MARK: Order

    /// Below, at or above zero. Metadata has no part in it.
    func order(_ other: SemanticVersion) -> Int {
        for (one, two) in [(major, other.major), (minor, other.minor), (patch, other.patch)] where one != two {
            return one < two ? -1 : 1
        }
        if prerelease == other.prerelease { return 0 }
        // A release comes after its prereleases.
        if prerelease.isEmpty || other.prerelease.isEmpty { return prerelease.isEmpty ? 1 : -1 }
        let left = prerelease.parts(separatedBy: ".")
        let right = other.prerelease.parts(separatedBy: ".")
        for (one, two) in zip(left, right) where one != two { return Self.precedes(one, two) ? -1 : 1 }
        return left.count < right.count ? -1 : 1
    }

    /// Numbers come before words.
    private static func precedes(_ left: String, _ right: String) -> Bool {
        let one = isNumber(left) ? UInt64(left) : nil
        let two = isNumber(right) ? UInt64(right) : nil
        if let one, let two { return one < two }
        if one == nil, two == nil { return bytesPrecede(left, right) }
        return one != nil
    }
}

extension SemanticVersion: TemplateObject {
    var members: [String] {
        [
            "Compare", "Equal", "GreaterThan", "GreaterThanEqual", "IncMajor", "IncMinor", "IncPatch", "LessThan",
            "LessThanEqual", "Major", "Metadata", "Minor", "Original", "Patch", "Prerelease", "String",
        ]
    }

    var typeName: String { "*semver.Version" }

    /// Without the "v" that it may have been written with.
    var text: String? {
        "\(major).\(minor).\(patch)" + (prerelease.isEmpty ? "" : "-" + prerelease)
            + (metadata.isEmpty ? "" : "+" + metadata)
    }

    var documentText: String? { text }

    func call(_ member: String, _ arguments: [TemplateValue]) throws(FunctionFailure) -> TemplateValue? {
        if let value = try field(member) {
            guard arguments.isEmpty else { throw FunctionFailure("a version's `.\(member)` takes no arguments.") }
            return value
        }
        guard members.contains(member) else { return nil }
        guard arguments.count == 1, case .object(let object) = arguments[0], let other = object as? SemanticVersion
        else { throw FunctionFailure("the argument must be a version, as returned by `semver`.") }
        let order = order(other)
        switch member {
        case "Equal": return .bool(order == 0)
        case "GreaterThan": return .bool(order > 0)
        case "GreaterThanEqual": return .bool(order >= 0)
        case "LessThan": return .bool(order < 0)
        case "LessThanEqual": return .bool(order <= 0)
        default: return .int(order)
        }
    }

    private func field(_ name: String) throws(FunctionFailure) -> TemplateValue? {
        switch name {
        case "IncMajor": try release(UInt(major) + 1, 0, 0)
        case "IncMinor": try release(UInt(major), UInt(minor) + 1, 0)
        // What follows a prerelease is its release.
        case "IncPatch": try release(UInt(major), UInt(minor), UInt(patch) + (prerelease.isEmpty ? 1 : 0))
        case "Major": .int(major)
        case "Minor": .int(minor)
        case "Patch": .int(patch)
        case "Prerelease": .string(prerelease)
        case "Metadata": .string(metadata)
        case "Original": .string(original)
        case "String": .string(text ?? "")
        default: nil
        }
    }

    /// Written with a "v" if this one is.
    private func release(_ major: UInt, _ minor: UInt, _ patch: UInt) throws(FunctionFailure) -> TemplateValue {
        let prefix = original.hasBytePrefix("v") ? "v" : ""
        guard let version = SemanticVersion(prefix + "\(major).\(minor).\(patch)") else {
            throw FunctionFailure("the incremented version number is too large.")
        }
        return .object(version)
    }
}
