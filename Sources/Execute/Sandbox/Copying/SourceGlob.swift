// Expanding the wildcards of a COPY source.
import GoCompat
import Linux

enum SourceGlob {
    /// Paths that one wildcard may match.
    static let matchesMax = 1_000_000

    /// The paths in `root` that `pattern` names, in byte order; without wildcards the path itself, existing or not.
    /// Wildcards do not look through links, as in BuildKit; a part before the first one must exist.
    static func expand(_ pattern: String, in root: RootDirectory) throws -> [FileName] {
        let source = try SandboxError.checking { () throws(GlobError) in try SourcePattern(pattern) }
        let base = try FileName("/" + source.base.joined(separator: "/"))
        if source.wildcards.isEmpty { return [base] }
        let location = try root.locate(base)
        guard location.isDirectory else {
            throw SandboxError.missing(
                "\"\(base.text)\", of the pattern \"\(pattern)\", is not a directory in the source")
        }
        var matches: [FileName] = []
        try expand(source.wildcards[...], in: location.deepest, at: base, to: &matches)
        return matches
    }

    private static func expand(
        _ wanted: ArraySlice<GoGlob>, in directory: Handle, at path: FileName, to matches: inout [FileName]
    ) throws {
        guard let pattern = wanted.first else { return }
        let prefix = path == "/" ? [] : Array(path.bytes.dropLast())
        for name in try Kernel.names(in: directory) where pattern.matches(name.content) {
            let found = FileName(content: prefix + [47] + name.bytes.dropLast())
            if wanted.count == 1 {
                guard matches.count < matchesMax else {
                    throw SandboxError.request("a wildcard matches more than \(matchesMax) files")
                }
                matches.append(found)
            } else if try Kernel.status(name, at: directory)?.kind == .directory {
                let below = try Kernel.openDirectory(name, at: directory)
                try expand(wanted.dropFirst(), in: below, at: found, to: &matches)
            }
        }
    }
}

extension SandboxError {
    /// Turns a malformed pattern into an error of the request.
    static func checking<Pattern>(_ read: () throws(GlobError) -> Pattern) throws(SandboxError) -> Pattern {
        do { return try read() } catch {
            throw .request(
                "\"\(error.pattern)\" is not a valid pattern: \(error.reason). Put a backslash before a literal [ or \\"
            )
        }
    }
}
