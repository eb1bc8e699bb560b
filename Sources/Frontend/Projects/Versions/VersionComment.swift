// Finds the comment in werf.yaml that states the project's version of werf.

/// The version is a comment because werf rejects unknown keys. It is read before the templates, which depend on it.
package enum VersionComment {
    /// With a blank in it, the key would be prose.
    private static let keys = ["werf-version", "werf_version"]

    /// Returns nil without such a comment. An indented line does not count: it may belong to a script.
    package static func version(in text: String, file: String) throws(ConfigError) -> WerfVersion? {
        var found: (version: WerfVersion, line: Int)?
        let lines = text.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" || $0 == "\r" }
        for (line, number) in zip(lines, 1...) where line.first?.isWhitespace == false {
            guard let value = value(in: line) else { continue }
            let place = ConfigLocation(file: file, line: number)
            guard let version = WerfVersion(number: value) else {
                throw place.error(
                    "`\(value)` is not a version of werf that weft follows.",
                    hint: "Write `# werf-version: 2` or `# werf-version: 3`.")
            }
            if let found, found.version != version {
                throw place.error("line \(found.line) states another `werf-version`.", hint: "Remove one of them.")
            }
            found = (version, number)
        }
        return found?.version
    }

    /// Returns the first word after `werf-version:` or `werf-version=`, in any case.
    private static func value(in line: Substring) -> String? {
        guard let start = line.firstIndex(of: "#"), let end = line[start...].firstIndex(where: ":=".contains),
            keys.contains(line[start..<end].lowercased().filter { $0 != "#" && !$0.isWhitespace })
        else { return nil }
        let words = line[end...].dropFirst().split { $0.isWhitespace || "\"',;#".contains($0) }
        return String(words.first ?? "")
    }
}
