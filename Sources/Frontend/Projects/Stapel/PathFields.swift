// The paths and globs of git mappings, imports and mounts: cleaned as werf cleans them, and kept inside their root.
import GoCompat

extension FieldReader {
    /// Linux's PATH_MAX.
    private static let pathBytesMax = 4096

    /// Cleaned. werf reads `/../a` as `/a`; here it is an error.
    func absolutePath(_ key: String) throws(ConfigError) -> String {
        guard let written = try nonEmpty(key) else {
            throw error(key, "\(section) needs `\(key)`.", hint: "Write an absolute path, such as `\(key): /app`.")
        }
        guard written.utf8.count <= Self.pathBytesMax else {
            throw error(key, "`\(key)` is longer than \(Self.pathBytesMax) bytes.", hint: "Use a shorter path.")
        }
        guard written.utf8.first == GoPath.slash else {
            throw error(key, "`\(key)` must be an absolute path: \(written).", hint: "Begin it with `/`.")
        }
        guard RelativePath.clean("." + written) != nil else {
            throw error(key, "`\(key)` leaves the root directory: \(written).", hint: "Remove `..` from it.")
        }
        return GoPath.clean(written)
    }

    /// Globs relative to `add`, as written.
    ///
    /// - Parameter allowsOpenBracket: a `[` that is never closed is a character, as in the program `usr/bin/[`.
    func relativeGlobs(_ key: String, allowsOpenBracket: Bool = false) throws(ConfigError) -> [String] {
        try (stringOrStrings(key) ?? []).map { (text, node) throws(ConfigError) in
            guard text.utf8.count <= Self.pathBytesMax else {
                throw source.error(
                    node, "a path in `\(key)` is longer than \(Self.pathBytesMax) bytes.", hint: "Use a shorter one.")
            }
            guard text.utf8.first != GoPath.slash else {
                throw source.error(
                    node, "`\(key)` takes paths relative to `add`: \(text).", hint: "Remove the leading `/`.")
            }
            guard RelativePath.clean(text) != nil else {
                throw source.error(
                    node, "a path in `\(key)` leaves the directory of `add`: \(text).",
                    hint: "Set `add` to a directory that contains it, and remove `..`.")
            }
            if let reason = Self.problem(ofGlob: text, allowsOpenBracket: allowsOpenBracket) {
                throw source.error(
                    node, "`\(text)` in `\(key)` is not a valid glob: \(reason).",
                    hint: "Close brackets and braces before the next `/`, or put a backslash before them.")
            }
            return text
        }
    }

    /// A walk matches a glob element by element, too, so brackets and braces can't span a `/`.
    private static func problem(ofGlob text: String, allowsOpenBracket: Bool) -> String? {
        guard text.utf8.contains(where: "[{}\\".utf8.contains) else { return nil }
        let glob = allowsOpenBracket ? DoublestarPattern.escapingOpenBrackets(text) : text
        for part in [glob] + GoPath.split(glob) {
            do { _ = try DoublestarPattern(part) } catch { return error.reason }
        }
        return nil
    }
}

extension FileMapping {
    enum Kind { case git, `import` }

    static let keys = ["add", "to", "includePaths", "excludePaths", "owner", "group"]

    /// A git mapping's `add` is `/` by default, and an import's `to` is its `add`.
    init(_ fields: FieldReader, kind: Kind, context: DocumentContext) throws(ConfigError) {
        let add = kind == .git && !fields.has("add") ? "/" : try fields.absolutePath("add")
        let written = try fields.nonEmpty("to")
        self.init(add: add, to: kind == .import && written == nil ? add : try fields.absolutePath("to"))
        if let written, to != "/", written.utf8.last == GoPath.slash {
            let problem = "`to: \(written)` means `to: \(to)`: `add` is copied as that path, not into it."
            context.options.warn?(fields.error("to", problem, hint: "Remove the trailing `/`.").description)
        }
        includePaths = try fields.relativeGlobs("includePaths", allowsOpenBracket: kind == .import).map(GoPath.clean)
        excludePaths = try fields.relativeGlobs("excludePaths", allowsOpenBracket: kind == .import).map(GoPath.clean)
        owner = try fields.string("owner") ?? ""
        group = try fields.string("group") ?? ""
    }
}
