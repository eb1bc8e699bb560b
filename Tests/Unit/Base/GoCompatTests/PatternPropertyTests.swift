// Random and hostile patterns: matchers agree with a plain one, and stay within their limits.
import GoCompat
import TestSupport
import Testing

@Suite struct `Random patterns` {
    private func text(_ alphabet: String, _ length: Int, _ random: inout SeededNumbers) -> String {
        String((0..<length).compactMap { _ in alphabet.randomElement(using: &random) })
    }

    /// Backtracking, and right: only for short inputs.
    private func plainMatch(_ pattern: Substring, _ path: Substring) -> Bool {
        guard let first = pattern.first else { return path.isEmpty }
        if first == "*" {
            if plainMatch(pattern.dropFirst(), path) { return true }
            return path.first.map { $0 != "/" && plainMatch(pattern, path.dropFirst()) } ?? false
        }
        guard let character = path.first, first == "?" ? character != "/" : character == first else { return false }
        return plainMatch(pattern.dropFirst(), path.dropFirst())
    }

    @Test func `match like a plain matcher`() throws {
        var random = SeededNumbers(seed: 1)
        let padding = String(repeating: "p", count: 70)
        for _ in 0..<3_000 {
            let pattern = text("aab*?/", Int.random(in: 0...8, using: &random), &random)
            let path = text("aab/", Int.random(in: 0...10, using: &random), &random)
            let expected = plainMatch(pattern[...], path[...])
            #expect(try GoGlob(pattern).matches(path) == expected, "\(pattern) \(path)")
            guard !pattern.contains("**"), [pattern, path].allSatisfy({ GoPath.clean("p" + $0) == "p" + $0 }) else {
                continue
            }
            // More nodes than a word has bits: the other way to run the automaton of an ignore pattern.
            let parents = path.indices.filter { path[$0] == "/" }.map { path[..<$0] }
            let isIgnored = expected || parents.contains { plainMatch(pattern[...], $0) }
            for prefix in ["p", padding] {
                #expect(
                    try IgnorePatterns([prefix + pattern]).matches(prefix + path) == isIgnored, "\(pattern) \(path)")
            }
        }
    }

    @Test func `ignore what lies in an ignored directory`() throws {
        var random = SeededNumbers(seed: 2)
        for _ in 0..<3_000 {
            let pattern = text("ab*?/[]\\!", Int.random(in: 1...8, using: &random), &random)
            guard let patterns = try? IgnorePatterns([pattern]), !patterns.hasExceptions else { continue }
            let path = "a" + text("ab/", Int.random(in: 1...8, using: &random), &random)
            if patterns.matches(path) { #expect(patterns.matches(path + "/x"), "\(pattern) \(path)") }
            _ = patterns.shouldGoThrough(directory: path)
            _ = patterns.matchesOnlyEqualDepth(path)
        }
    }
}

@Suite struct `Hostile patterns` {
    @Test(arguments: [
        String(repeating: "a*", count: 60) + "b", String(repeating: "**/", count: 60) + "b",
        String(repeating: "*", count: 121) + "b", String(repeating: "[a-z]*", count: 60) + "B",
    ])
    func `a path pattern never backtracks`(pattern: String) throws {
        let path = String(repeating: "aaaaaaaaaa/", count: 40) + "aaaa"
        #expect(try !IgnorePatterns([pattern]).matches(path))
        #expect(try !GoGlob(pattern).matches(String(repeating: "a", count: 4_000)))
    }

    @Test func `a long path pattern is refused`() {
        let pattern = String(repeating: "*a", count: GlobError.patternBytesMax)
        #expect(throws: GlobError.self) { try GoGlob(pattern) }
        #expect(throws: GlobError.self) { try IgnorePatterns([pattern]) }
    }

    @Test func `alternatives don't multiply`() throws {
        let pattern = String(repeating: "{a,aa}", count: 500) + "b/x"
        #expect(try !IgnorePatterns([pattern]).shouldGoThrough(directory: String(repeating: "a", count: 800)))
    }
}
