// Lists of patterns with the meaning of moby's patternmatcher: .dockerignore, `--exclude` and `--parents`.

package struct IgnorePatterns: Sendable, Equatable {
    private(set) var patterns: [IgnorePattern]

    package var isEmpty: Bool { patterns.isEmpty }
    package var count: Int { patterns.count }
    /// Cleaned, exceptions with their `!`.
    package var texts: [String] { patterns.map { ($0.isException ? "!" : "") + $0.text } }
    package var hasExceptions: Bool { patterns.contains { $0.isException } }
    /// An exception matches at several depths, where `matches` and `matchesOnlyEqualDepth` part.
    package var hasDeepExceptions: Bool { patterns.contains { $0.isException && $0.text.contains("**") } }

    /// No patterns: nothing is ignored.
    package init() { patterns = [] }

    /// Patterns in the form that lines of a file have.
    package init(_ texts: [String]) throws(GlobError) {
        patterns = []
        for text in texts { try append(line: text) }
    }

    /// The values of `--exclude`, or a source of `COPY --parents`. Only the reader of ignore files takes leading slashes
    /// away: a pattern with one matches nothing here, as paths have none.
    package init(flags texts: [String]) throws(GlobError) {
        var patterns: [IgnorePattern] = []
        for text in texts {
            let line = Self.trimmed(text)
            guard !line.isEmpty else { continue }
            let cleaned = GoPath.clean(line)
            guard cleaned != "!" else { throw GlobError(pattern: cleaned, reason: "nothing follows the '!'") }
            let isException = cleaned.utf8.first == UInt8(ascii: "!")
            patterns.append(
                try IgnorePattern(
                    isException ? GoPath.text(cleaned.utf8.dropFirst()) : cleaned, isException: isException))
        }
        self.patterns = patterns
    }

    /// A leading slash means nothing: all patterns are relative to the root of the context.
    package mutating func append(line: String) throws(GlobError) {
        let line = Self.trimmed(line)
        if line.isEmpty { return }
        let isException = line.utf8.first == UInt8(ascii: "!")
        let body = isException ? Self.trimmed(GoPath.text(line.utf8.dropFirst())) : line
        guard !body.isEmpty else { throw GlobError(pattern: line, reason: "nothing follows the '!'") }
        var text = GoPath.clean(body)
        if text.utf8.count > 1, text.utf8.first == GoPath.slash { text = GoPath.text(text.utf8.dropFirst()) }
        patterns.append(try IgnorePattern(text, isException: isException))
    }

    /// `strings.TrimSpace`.
    private static func trimmed(_ text: String) -> String {
        var scalars = text.unicodeScalars.drop { $0.properties.isWhitespace }
        while scalars.last?.properties.isWhitespace == true { scalars.removeLast() }
        return String(scalars)
    }

    /// Whether builders leave `path` (relative, slashes) out of the context: the last pattern that matches it or one
    /// of its parents decides. The root itself is never left out.
    ///
    /// A pattern is asked only where it would change the answer, and what it says of a directory holds for all below:
    /// an exception that matches a directory which nothing left out says nothing of what is in it (fsutil's walk with
    /// `MatchesUsingParentResults` of moby's patternmatcher).
    package func matches(_ path: [UInt8]) -> Bool {
        guard hasExceptions else { return decide(path) { $0.matchesPathOrParent($1) } }
        let scalars = Rune.scalars(GoPath.clean(path))[...]
        guard !scalars.elementsEqual(".".unicodeScalars) else { return false }
        var matched = Array(repeating: false, count: patterns.count)
        for slash in scalars.indices where scalars[slash] == "/" && slash > scalars.startIndex {
            _ = decide(scalars[..<slash], &matched)
        }
        return decide(scalars, &matched)
    }

    /// `matched` says for each pattern whether it matched the parent, and then whether it matches `path`.
    private func decide(_ path: ArraySlice<Unicode.Scalar>, _ matched: inout [Bool]) -> Bool {
        var isIgnored = false
        for (index, pattern) in patterns.enumerated() {
            if !matched[index], pattern.isException == isIgnored { matched[index] = pattern.matches(path) }
            if matched[index] { isIgnored = !pattern.isException }
        }
        return isIgnored
    }

    /// Whether something below a directory that is left out may be wanted again.
    package func mayKeepSomething(below directory: [UInt8]) -> Bool {
        guard hasExceptions else { return false }
        let folder = GoPath.clean(directory) + [GoPath.slash]
        return folder.elementsEqual("./".utf8)
            || patterns.contains { $0.isException && ($0.isGlob || ($0.text + "/").utf8.starts(with: folder)) }
    }

    /// The older rule that werf's checksums still follow: of the parents only the one that has as many parts as the
    /// pattern counts. `**/node_modules` then matches `a/node_modules` but not `a/b/node_modules/file`.
    package func matchesOnlyEqualDepth(_ path: [UInt8]) -> Bool {
        decide(path) { pattern, scalars in
            if pattern.matches(scalars) { return true }
            let slashes = scalars.indices.filter { scalars[$0] == "/" }
            guard pattern.parts.count >= 1, pattern.parts.count <= slashes.count else { return false }
            return pattern.matches(scalars[..<slashes[pattern.parts.count - 1]])
        }
    }

    private func decide(_ path: [UInt8], _ matches: (IgnorePattern, ArraySlice<Unicode.Scalar>) -> Bool) -> Bool {
        guard !patterns.isEmpty else { return false }
        let scalars = Rune.scalars(GoPath.clean(path))[...]
        guard !scalars.elementsEqual(".".unicodeScalars) else { return false }
        var isIgnored = false
        for pattern in patterns where pattern.isException == isIgnored && matches(pattern, scalars) {
            isIgnored.toggle()
        }
        return isIgnored
    }

    /// werf's question on its walk through a tree: must this directory be entered, or is it decided as a whole?
    /// Of the patterns that fit the directory so far the last one decides: complete means no, begun means yes.
    package func shouldGoThrough(directory: [UInt8]) -> Bool {
        guard !patterns.isEmpty else { return false }
        let path = GoPath.clean(directory)
        guard !path.elementsEqual(".".utf8) else { return true }
        let parts = path.split(separator: GoPath.slash).map { Array($0) }
        var result = false
        for pattern in patterns {
            switch pattern.progress(through: parts) {
            case .complete: result = false
            case .begun: result = true
            case .failed: break
            }
        }
        return result
    }
}

extension IgnorePatterns {
    package func matches(_ path: String) -> Bool { matches(Array(path.utf8)) }
    package func matchesOnlyEqualDepth(_ path: String) -> Bool { matchesOnlyEqualDepth(Array(path.utf8)) }
    package func mayKeepSomething(below directory: String) -> Bool { mayKeepSomething(below: Array(directory.utf8)) }
    package func shouldGoThrough(directory: String) -> Bool { shouldGoThrough(directory: Array(directory.utf8)) }
}

extension IgnorePattern {
    enum Progress {
        case begun, complete, failed
    }

    /// How far the pattern gets with the parts of a directory. Parts beyond a complete match don't matter.
    fileprivate func progress(through directory: [[UInt8]]) -> Progress {
        var index = 0
        for part in directory {
            guard index < parts.count else { return .complete }
            guard parts[index].matches(part) else { return .failed }
            if !parts[index].spansParts { index += 1 }
        }
        return index < parts.count ? .begun : .complete
    }
}
