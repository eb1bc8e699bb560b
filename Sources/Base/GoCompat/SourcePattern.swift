// A source of COPY or ADD as BuildKit reads it: one reading for the code that hashes files and the code that copies them.

/// Literal elements, then wildcards. The literal part is resolved through symlinks; wildcards match the names in one
/// directory each and enter no symlink.
package struct SourcePattern: Sendable {
    /// The elements before the first wildcard, backslashes and all; without empty ones and `.`.
    package let base: [String]
    /// One for each further element; empty when the source is a plain path.
    package let wildcards: [GoGlob]

    package init(_ pattern: String) throws(GlobError) {
        let elements = GoPath.split(pattern)
        base = Array(elements.prefix { !GoGlob.hasWildcard($0) })
        wildcards = try elements[base.count...].map(GoGlob.init)
    }
}

/// A source of `COPY --parents`: what stands before the pivot `/./` is an ordinary source, and what follows it selects
/// paths below that in the syntax of ignore files.
package struct ParentsPattern: Sendable {
    /// Empty without a pivot.
    package let head: String
    package let rest: String
    private let patterns: IgnorePatterns
    /// The leading elements of `rest` that cannot match a slash.
    private let leading: [GoGlob]

    package init(_ pattern: String) throws(GlobError) {
        let bytes = Array(pattern.utf8)
        let pivot = bytes.firstRange(of: "/./".utf8) ?? 0..<0
        head = GoPath.text(bytes[..<pivot.lowerBound])
        rest = GoPath.text(bytes[pivot.upperBound...])
        patterns = try IgnorePatterns(flags: [GoPath.belowRoot(rest)])
        leading = try GoPath.split(patterns.texts.first ?? "").prefix { element in
            !element.utf8.contains(where: "[\\".utf8.contains) && element.utf8.firstRange(of: "**".utf8) == nil
        }.map(GoGlob.init)
    }

    /// The one path, relative to the head, at or below which all matches lie; nil where there may be several.
    package var literalPath: [UInt8]? {
        guard let pattern = patterns.patterns.first, !pattern.isGlob, !pattern.isException,
            // It matches any byte that is not UTF-8.
            !pattern.text.unicodeScalars.contains("\u{FFFD}")
        else { return nil }
        return Array(pattern.text.utf8)
    }

    /// Whether `path`, relative to the head, or a directory above it matches.
    package func matches(_ path: [UInt8]) -> Bool { patterns.matches(path) }

    /// False when nothing in `directory` can match.
    package func mayMatch(below directory: [UInt8]) -> Bool {
        zip(leading, directory.split(separator: GoPath.slash)).allSatisfy { $0.matches(Array($1)) }
    }
}
