// Path patterns of the kind werf uses (bmatcuk/doublestar v4, PathMatch): `*`, `?`, `[...]`, `{a,b}` and `**`.

/// A compiled pattern. Alternatives are unfolded when it is made; matching then takes at most
/// pattern length times path length steps for each, whatever the input.
package struct DoublestarPattern: Sendable, Hashable {
    /// Unfolded alternatives of one pattern.
    package static let alternativesMax = 1_024

    package let alternatives: [[UInt8]]

    package init(_ pattern: [UInt8], alternativesMax: Int = alternativesMax) throws(GlobError) {
        func failure(_ reason: String) -> GlobError { GlobError(pattern: GoPath.text(pattern), reason: reason) }
        guard pattern.count <= GlobError.patternBytesMax else {
            throw failure("it is longer than \(GlobError.patternBytesMax) bytes")
        }
        if let reason = DoublestarSyntax.problem(in: pattern) { throw failure(reason) }
        var unfolded: [[UInt8]] = []
        var waiting = [pattern]
        while let next = waiting.popLast() {
            guard let (head, choices, tail) = DoublestarSyntax.firstAlternatives(of: next) else {
                unfolded.append(next)
                continue
            }
            waiting += choices.reversed().map { Array(head + $0 + tail) }
            guard unfolded.count + waiting.count <= alternativesMax else {
                throw failure("it expands to more than \(alternativesMax) alternatives")
            }
        }
        alternatives = unfolded
    }

    package init(_ pattern: String) throws(GlobError) { try self.init(Array(pattern.utf8)) }

    /// A `}` that closes nothing is an ordinary character.
    package init(lenient pattern: String, alternativesMax: Int = alternativesMax) throws(GlobError) {
        try self.init(DoublestarSyntax.escapingStrayBraces(Array(pattern.utf8)), alternativesMax: alternativesMax)
    }

    /// `pattern` with a backslash before each `[` that is never closed: `usr/bin/[` then names the program.
    package static func escapingOpenBrackets(_ pattern: String) -> String {
        guard pattern.utf8.contains(UInt8(ascii: "[")) else { return pattern }
        let elements = pattern.utf8.split(separator: GoPath.slash, omittingEmptySubsequences: false)
        return GoPath.text(
            Array(elements.map { DoublestarSyntax.escapingOpenBrackets(Array($0)) }.joined(separator: [GoPath.slash])))
    }

    /// True when the pattern matches all of `path`.
    package func matches(_ path: [UInt8]) -> Bool {
        alternatives.contains { alternative in
            var match = DoublestarMatch(pattern: alternative, path: path)
            return match.run()
        }
    }

    package func matches(_ path: String) -> Bool { matches(Array(path.utf8)) }
}

/// One run of one alternative over one path: a position in each, and where to go back to.
private struct DoublestarMatch {
    let pattern: [UInt8]
    let path: [UInt8]
    private var at = 0
    private var pathAt = 0
    private var isSegmentStart = true
    /// After the last `*`: where the pattern goes on, and the next path position to try it at.
    private var star: (pattern: Int, path: Int)?
    /// After the last `**/`, likewise; only whole path elements are tried.
    private var doublestar: (pattern: Int, path: Int)?

    private static let slash = GoPath.slash
    private static let asterisk = UInt8(ascii: "*")

    init(pattern: [UInt8], path: [UInt8]) {
        self.pattern = pattern
        self.path = path
    }

    mutating func run() -> Bool {
        while pathAt < path.count {
            switch step() {
            case .matchedAll: return true
            case .advanced: continue
            case .failed: if !goBack() { return false }
            }
        }
        return isEmptyMatch(pattern[at...])
    }

    private enum Outcome { case matchedAll, advanced, failed }

    private mutating func step() -> Outcome {
        guard at < pattern.count else { return .failed }
        switch pattern[at] {
        case Self.asterisk: return stepOverStars()
        case UInt8(ascii: "?"):
            isSegmentStart = false
            guard path[pathAt] != Self.slash else { return .failed }
            at += 1
            pathAt += Rune.count(path, at: pathAt)
            return .advanced
        case UInt8(ascii: "["):
            isSegmentStart = false
            guard let end = CharacterClass.match(pattern, at: at, Rune.scalar(path, at: pathAt)) else { return .failed }
            at = end
            pathAt += Rune.count(path, at: pathAt)
            return .advanced
        case UInt8(ascii: "\\"):
            return stepOverLiteral(at + 1)
        default:
            return stepOverLiteral(at)
        }
    }

    private mutating func stepOverLiteral(_ literal: Int) -> Outcome {
        guard literal < pattern.count, pattern[literal] == path[pathAt] else { return .failed }
        isSegmentStart = path[pathAt] == Self.slash
        at = literal + 1
        pathAt += 1
        return .advanced
    }

    /// `**` counts only as a whole path element; elsewhere it is one star.
    private mutating func stepOverStars() -> Outcome {
        at += 1
        if at < pattern.count, pattern[at] == Self.asterisk {
            at += 1
            if isSegmentStart {
                if at == pattern.count { return .matchedAll }
                if pattern[at] == Self.slash {
                    at += 1
                    doublestar = (at, pathAt)
                    star = nil
                    return .advanced
                }
            }
        }
        isSegmentStart = false
        star = (at, pathAt)
        return .advanced
    }

    private mutating func goBack() -> Bool {
        if let star, path[star.path] != Self.slash {
            let next = star.path + Rune.count(path, at: star.path)
            self.star = (star.pattern, next)
            at = star.pattern
            pathAt = next
            isSegmentStart = false
            return true
        }
        guard let doublestar, let separator = path[doublestar.path...].firstIndex(of: Self.slash) else { return false }
        self.doublestar = (doublestar.pattern, separator + 1)
        star = nil
        at = doublestar.pattern
        pathAt = separator + 1
        isSegmentStart = true
        return true
    }

    /// What may be left of the pattern at the end of the path: `path/**` matches `path` too.
    private func isEmptyMatch(_ rest: ArraySlice<UInt8>) -> Bool {
        let stars = [Self.asterisk, Self.asterisk]
        switch rest.count {
        case 0: return true
        case 1: return rest.elementsEqual([Self.asterisk])
        case 2: return rest.elementsEqual(stars)
        case 3: return rest.elementsEqual([Self.slash] + stars) || rest.elementsEqual(stars + [Self.slash])
        case 4: return rest.elementsEqual([Self.slash] + stars + [Self.slash])
        default: return false
        }
    }
}
