// Patterns of repos: `shop/api`, `shop/*`, `shop/**`.
import GoCompat

/// `*` stands for anything within one part of the path, `**` as a whole part for any number of parts, also none.
/// `{repository}` stands for the path of a job's repository, and matches nothing without one.
package struct RepoPattern: Hashable, Sendable, CustomStringConvertible {
    /// Bytes of a pattern, as of a repo's name in OCI distribution.
    package static let bytesMax = 255

    private static let placeholder = "{repository}"

    package let description: String
    private let patterns: [DoublestarPattern]

    package init?(_ text: String) {
        guard (1...Self.bytesMax).contains(text.utf8.count),
            text.replacing(Self.placeholder, with: "a").utf8.allSatisfy(Self.isByte)
        else { return nil }
        let parts = text.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        guard parts.allSatisfy({ !$0.isEmpty && ($0 == "**" || !$0.contains("**")) && $0 != "." && $0 != ".." }) else {
            return nil
        }
        description = text
        // Doublestar's `a*/**` does not match `a`: the pattern is also tried without its final `**`.
        let stem = parts[..<(parts.lastIndex { $0 != "**" }.map { $0 + 1 } ?? 0)].joined(separator: "/")
        let texts = text.contains(Self.placeholder) ? [] : stem == text ? [text] : [text, stem]
        patterns = texts.compactMap { try? DoublestarPattern($0) }
    }

    var namesRepository: Bool { description.contains(Self.placeholder) }

    /// The pattern for the jobs of one repository. Registries have its path in lower case.
    func expanded(for repository: String) -> RepoPattern? {
        guard namesRepository else { return self }
        guard !repository.isEmpty, !repository.contains(where: { "*:{".contains($0) }) else { return nil }
        return RepoPattern(description.replacing(Self.placeholder, with: repository.lowercased()))
    }

    package func matches(_ repo: String) -> Bool { patterns.contains { $0.matches(repo) } }

    /// - Parameter repo: with or without its registry. A pattern without one is for all registries.
    package func matchesInRegistry(_ repo: String) -> Bool {
        guard !matches(repo) else { return true }
        let hasRegistry = repo.prefix { $0 != "/" }.contains { ".:".contains($0) } || repo.hasPrefix("localhost/")
        return hasRegistry && matches(repo.split(separator: "/", maxSplits: 1).last.map(String.init) ?? repo)
    }

    private static func isByte(_ byte: UInt8) -> Bool {
        (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte) || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
            || "._-/:*".utf8.contains(byte)
    }
}
