// Why a pattern is refused.

package struct GlobError: Error, Sendable, Equatable, CustomStringConvertible {
    /// Bytes of one pattern, of any kind.
    package static let patternBytesMax = 4_096
    /// Characters of the pattern that a message repeats.
    private static let shownScalarsMax = 200

    /// The pattern, or its beginning.
    package let pattern: String
    /// A phrase.
    package let reason: String

    init(pattern: String, reason: String) {
        let shown = pattern.unicodeScalars.prefix(Self.shownScalarsMax)
        self.pattern = String(shown) + (shown.endIndex < pattern.endIndex ? "…" : "")
        self.reason = reason
    }

    package var description: String {
        let escaped = pattern.unicodeScalars.map { $0 == "'" ? "'" : $0.escaped(asASCII: false) }
        return "malformed pattern \"\(escaped.joined())\": \(reason)"
    }
}
