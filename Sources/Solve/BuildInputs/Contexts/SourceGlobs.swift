// Sources of COPY as werf's include globs: for its checksums and for the check for uncommitted files.
package import FileTrees

/// What is copied is decided by `ContextSelection`, not here.
package enum SourceGlobs {
    /// Nil when only the whole context is sure to hold what the patterns take.
    package static func including(_ patterns: [String]) throws -> IncludeGlobs? {
        var globs: [String] = []
        for pattern in patterns {
            let path = glob(pattern)
            if path == "." || path.contains(where: { "[]\\".contains($0) }) || path.hasPrefix("*") { return nil }
            // `**` in a part spans parts for --parents only.
            if path.split(separator: "/").contains(where: { $0 != "**" && $0.contains("**") }) { return nil }
            globs.append(path.replacing("{", with: "\\{").replacing("}", with: "\\}"))
        }
        return try IncludeGlobs(globs)
    }

    /// Without the pivot of --parents. A wildcard before it may take files, which are sources themselves.
    private static func glob(_ pattern: String) -> String {
        guard let pivot = pattern.firstRange(of: "/./") else { return pattern }
        let base = pattern[..<pivot.lowerBound]
        return base.contains { "*?".contains($0) } ? String(base) : base + "/" + pattern[pivot.upperBound...]
    }
}
