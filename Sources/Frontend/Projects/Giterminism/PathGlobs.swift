// Globs as werf's configuration uses them: a glob also stands for everything below what it names.
import GoCompat

/// `dir`, `dir/*` and `dir/**/*` all allow `dir` and every path below it: werf drops the stars on the right and adds
/// `**/*`.
struct PathGlob: Sendable {
    private let patterns: [DoublestarPattern]
    /// The elements before the first that is no plain name: all that it matches lies at or below this path.
    let root: String

    init?(_ glob: String) {
        var stem = glob[...]
        while let last = stem.last, last == "/" || (last == "*" && stem.dropLast().last != "\\") { stem.removeLast() }
        let below = stem.isEmpty ? (glob.hasPrefix("/") ? "/**/*" : "**/*") : "\(stem)/**/*"
        var patterns: [DoublestarPattern] = []
        for text in [glob, String(stem), below] {
            guard let pattern = try? DoublestarPattern(lenient: Self.normalized(text)) else { return nil }
            patterns.append(pattern)
        }
        self.patterns = patterns
        let names = GoPath.split(glob).prefix {
            !$0.utf8.contains(where: "*?[]{}\\".utf8.contains) && $0 != "." && $0 != ".."
        }
        root = names.joined(separator: "/")
    }

    func matches(_ path: String) -> Bool {
        let path = Self.normalized(path)
        return patterns.contains { $0.matches(path) }
    }

    /// Absolute or relative does not matter, as long as pattern and path agree.
    private static func normalized(_ path: String) -> String { GoPath.split(path).joined(separator: "/") }
}

struct PathGlobs: Sendable {
    private var globs: [PathGlob] = []

    init() {}

    init(_ globs: [PathGlob]) {
        self.globs = globs
    }

    var roots: [String] { globs.map(\.root) }

    func match(_ path: String) -> Bool {
        globs.contains { $0.matches(path) }
    }
}

extension FieldReader {
    func globs(_ key: String) throws(ConfigError) -> PathGlobs {
        var globs: [PathGlob] = []
        for item in try list(key) ?? [] {
            guard let text = item.scalar?.text else {
                throw source.error(item, "`\(key)` must be a list of strings, and one element is \(item.kind).")
            }
            guard let glob = PathGlob(text) else {
                throw source.error(
                    item,
                    "`\(text)` is not a valid glob: a bracket or brace is not closed, or the pattern is too "
                        + "large.",
                    hint: "Put a backslash before a literal ?, [ or {.")
            }
            globs.append(glob)
        }
        return PathGlobs(globs)
    }
}
