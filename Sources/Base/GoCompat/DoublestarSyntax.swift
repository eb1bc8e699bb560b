// The parts of a doublestar pattern: what is well formed, alternatives, character classes.

enum DoublestarSyntax {
    private static let backslash = UInt8(ascii: "\\")

    /// Why a pattern is malformed; nil when it is fine.
    static func problem(in pattern: [UInt8]) -> String? {
        var depth = 0
        var index = 0
        while index < pattern.count {
            switch pattern[index] {
            case backslash:
                index += 1
                if index == pattern.count { return "it ends with a backslash" }
            case UInt8(ascii: "["):
                guard let end = endOfClass(pattern, from: index) else { return "a \"[\" has no characters or no \"]\"" }
                index = end - 1
            case UInt8(ascii: "{"): depth += 1
            case UInt8(ascii: "}"):
                depth -= 1
                if depth < 0 { return "a \"}\" has no \"{\"" }
            default: break
            }
            index += 1
        }
        return depth == 0 ? nil : "a \"{\" has no \"}\""
    }

    /// `pattern` with a backslash before each `}` that closes nothing.
    static func escapingStrayBraces(_ pattern: [UInt8]) -> [UInt8] {
        var escaped: [UInt8] = []
        var depth = 0
        var index = 0
        while index < pattern.count {
            var end = index + 1
            switch pattern[index] {
            case backslash: end = min(index + 2, pattern.count)
            case UInt8(ascii: "["): end = endOfClass(pattern, from: index) ?? pattern.count
            case UInt8(ascii: "{"): depth += 1
            case UInt8(ascii: "}"): if depth == 0 { escaped.append(backslash) } else { depth -= 1 }
            default: break
            }
            escaped += pattern[index..<end]
            index = end
        }
        return escaped
    }

    static func escapingOpenBrackets(_ pattern: [UInt8]) -> [UInt8] {
        var escaped: [UInt8] = []
        var index = 0
        while index < pattern.count {
            var end = pattern[index] == backslash ? min(index + 2, pattern.count) : index + 1
            if pattern[index] == UInt8(ascii: "[") {
                if let close = endOfClass(pattern, from: index) { end = close } else { escaped.append(backslash) }
            }
            escaped += pattern[index..<end]
            index = end
        }
        return escaped
    }

    /// The index after the `]` of the class that starts at `start`.
    static func endOfClass(_ pattern: [UInt8], from start: Int) -> Int? {
        var index = start + 1
        if index < pattern.count, isNegation(pattern[index]) { index += 1 }
        if index < pattern.count, pattern[index] == UInt8(ascii: "]") { return nil }
        while index < pattern.count {
            if pattern[index] == UInt8(ascii: "]") { return index + 1 }
            index += pattern[index] == backslash ? 2 : 1
        }
        return nil
    }

    static func isNegation(_ byte: UInt8) -> Bool { byte == UInt8(ascii: "^") || byte == UInt8(ascii: "!") }

    /// The first outermost `{...}` of a well-formed pattern: what is before it, its choices, what is after it.
    static func firstAlternatives(
        of pattern: [UInt8]
    ) -> (head: ArraySlice<UInt8>, choices: [ArraySlice<UInt8>], tail: ArraySlice<UInt8>)? {
        var depth = 0
        var open = 0
        var choiceStart = 0
        var choices: [ArraySlice<UInt8>] = []
        var index = 0
        while index < pattern.count {
            switch pattern[index] {
            case backslash: index += 1
            case UInt8(ascii: "[") where depth == 0: index = (endOfClass(pattern, from: index) ?? index + 1) - 1
            case UInt8(ascii: "{"):
                if depth == 0 {
                    open = index
                    choiceStart = index + 1
                }
                depth += 1
            case UInt8(ascii: ",") where depth == 1:
                choices.append(pattern[choiceStart..<index])
                choiceStart = index + 1
            case UInt8(ascii: "}") where depth > 0:
                depth -= 1
                if depth == 0 {
                    return (pattern[..<open], choices + [pattern[choiceStart..<index]], pattern[(index + 1)...])
                }
            default: break
            }
            index += 1
        }
        return nil
    }
}

enum CharacterClass {
    /// The pattern index after the class at `start` when it matches `character`, otherwise nil. Well-formed classes only.
    static func match(_ pattern: [UInt8], at start: Int, _ character: Unicode.Scalar) -> Int? {
        guard let end = DoublestarSyntax.endOfClass(pattern, from: start) else { return nil }
        var index = start + 1
        let isNegated = DoublestarSyntax.isNegation(pattern[index])
        if isNegated { index += 1 }
        var isMatched = false
        while index < end - 1 {
            let low = next(pattern, &index)
            var high = low
            if index < end - 2, pattern[index] == UInt8(ascii: "-") {
                index += 1
                high = next(pattern, &index)
            }
            if low <= character, character <= high { isMatched = true }
        }
        return isMatched != isNegated ? end : nil
    }

    private static func next(_ pattern: [UInt8], _ index: inout Int) -> Unicode.Scalar {
        if pattern[index] == UInt8(ascii: "\\"), index + 1 < pattern.count { index += 1 }
        let value = Rune.scalar(pattern, at: index)
        index += Rune.count(pattern, at: index)
        return value
    }
}
