// Go's filepath.Match, on bytes.

/// `*` and `?` match anything but a slash, brackets match one of their characters, a backslash makes the next
/// character ordinary. The whole path has to match. A match takes at most pattern length times path length steps.
package struct GoGlob: Sendable, Equatable {
    private enum Token: Sendable, Equatable {
        case byte(UInt8)
        case any
        case star
        /// An index into `classes`.
        case oneOf(Int)
    }

    private var tokens: [Token] = []
    private var classes: [ScalarClass] = []

    package init(_ pattern: String) throws(GlobError) {
        var reader = try GlobReader(pattern)
        while let scalar = reader.take() {
            switch scalar {
            case "*": if tokens.last != .star { tokens.append(.star) }
            case "?": tokens.append(.any)
            case "[":
                tokens.append(.oneOf(classes.count))
                classes.append(try reader.bracket(allowsReversedRange: true))
            case "\\": tokens += try reader.escaped().utf8.map(Token.byte)
            default: tokens += scalar.utf8.map(Token.byte)
            }
        }
    }

    package func matches(_ path: String) -> Bool { matches(Array(path.utf8)) }

    /// As in Go, only the last star is tried again.
    package func matches(_ path: [UInt8]) -> Bool {
        var token = 0
        var position = 0
        var star: (token: Int, position: Int)?
        while position < path.count {
            if token < tokens.count, case .star = tokens[token] {
                token += 1
                star = (token, position)
            } else if token < tokens.count, let count = count(matchedBy: tokens[token], in: path, at: position) {
                token += 1
                position += count
            } else if let last = star, path[last.position] != GoPath.slash {
                token = last.token
                position = last.position + Rune.count(path, at: last.position)
                star = (token, position)
            } else {
                return false
            }
        }
        return tokens[token...].allSatisfy { $0 == .star }
    }

    private func count(matchedBy token: Token, in path: [UInt8], at position: Int) -> Int? {
        let isMatch =
            switch token {
            case .byte(let byte): byte == path[position]
            case .any, .star: path[position] != GoPath.slash
            case .oneOf(let index): classes[index].contains(Rune.scalar(path, at: position))
            }
        guard isMatch else { return nil }
        return if case .byte = token { 1 } else { Rune.count(path, at: position) }
    }

    /// Whether `text` has a character that is special in a pattern.
    package static func isPattern(_ text: String) -> Bool { text.utf8.contains(where: "*?[\\".utf8.contains) }

    /// Whether `text` has a `*`, `?` or `[` that is not escaped.
    package static func hasWildcard(_ text: String) -> Bool {
        var isEscaped = false
        for byte in text.utf8 {
            if !isEscaped, "*?[".utf8.contains(byte) { return true }
            isEscaped = !isEscaped && byte == UInt8(ascii: "\\")
        }
        return false
    }
}
