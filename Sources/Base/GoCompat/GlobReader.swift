// Reading the pieces that all globs share: escapes and brackets, with the syntax of Go's filepath.Match.

struct GlobReader {
    let pattern: String
    private let scalars: [Unicode.Scalar]
    private(set) var index = 0

    init(_ pattern: String) throws(GlobError) {
        self.pattern = pattern
        scalars = Array(pattern.unicodeScalars)
        guard pattern.utf8.count <= GlobError.patternBytesMax else {
            throw failure("it has more than \(GlobError.patternBytesMax) bytes")
        }
    }

    func failure(_ reason: String) -> GlobError { GlobError(pattern: pattern, reason: reason) }

    func peek() -> Unicode.Scalar? { index < scalars.count ? scalars[index] : nil }

    mutating func take() -> Unicode.Scalar? {
        guard let scalar = peek() else { return nil }
        index += 1
        return scalar
    }

    mutating func skip(_ scalar: Unicode.Scalar) -> Bool {
        guard peek() == scalar else { return false }
        index += 1
        return true
    }

    /// Behind a backslash.
    mutating func escaped() throws(GlobError) -> Unicode.Scalar {
        guard let scalar = take() else { throw failure("the backslash at the end escapes nothing") }
        return scalar
    }

    /// Behind `[`: at least one character or range; `]` and `-` stand for themselves only when escaped.
    ///
    /// - Parameter allowsReversedRange: `z-a` is empty for filepath.Match, and an error for moby's regular expressions.
    mutating func bracket(allowsReversedRange: Bool) throws(GlobError) -> ScalarClass {
        var result = ScalarClass()
        result.isNegated = skip("^")
        repeat {
            let low = try bracketed()
            let high = skip("-") ? try bracketed() : low
            guard low <= high || allowsReversedRange else { throw failure("the range \(low)-\(high) is reversed") }
            if low <= high { result.ranges.append(low...high) }
        } while !skip("]")
        return result
    }

    private mutating func bracketed() throws(GlobError) -> Unicode.Scalar {
        switch take() {
        case nil: throw failure("a bracket is not closed")
        case "]": throw failure("a bracket needs a character, or the end of a range, before it closes")
        case "-": throw failure("a '-' in brackets needs a character on both sides")
        case "\\": return try escaped()
        case let scalar?: return scalar
        }
    }
}
