// Matches the paths that the wildcards of a source find, and what is below them.
package import GoCompat

/// Paths whose leading elements the globs match, one each.
package struct LeadingGlobs: PathMatcher {
    private let globs: [GoGlob]

    package init(_ globs: [GoGlob]) { self.globs = globs }

    package func isMatched(_ path: PathBytes) -> Bool { matchedCount(path) == globs.count }
    package func shouldGoThrough(_ path: PathBytes) -> Bool { matchedCount(path).map { $0 < globs.count } ?? false }

    /// Nil when an element does not match.
    private func matchedCount(_ path: PathBytes) -> Int? {
        let names = path.split(separator: GoPath.slash)
        return zip(globs, names).allSatisfy { $0.matches(PathBytes($1)) } ? min(globs.count, names.count) : nil
    }
}
