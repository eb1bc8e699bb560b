// Keeps the git mappings and imports of an image from writing the same paths: the outer one excludes the inner one's.
import GoCompat

/// werf compares every pair; here only pairs with nested targets are looked at, with the same excludes in the same order.
/// They enter werf's digests. Globs are compared as text.
struct AutomaticExcludes {
    /// From the image's root, without a leading slash.
    private typealias Path = ArraySlice<UInt8>

    private struct Target {
        let to: Path
        /// `to` joined with each of `includePaths`, or alone. Empty for all of `/`.
        let paths: [Path]
        let included: Set<Path>
        /// What it includes or excludes, and every directory above that.
        private(set) var covered: Set<Path> = []
        var additions: [String] = []
        let location: ConfigLocation

        init(_ files: FileMapping, _ location: ConfigLocation) {
            let to = Path(files.to.utf8.dropFirst())
            func joined(_ glob: String) -> Path {
                to.isEmpty ? Path(glob.utf8) : glob == "." ? to : to + [GoPath.slash] + glob.utf8
            }
            self.to = to
            self.location = location
            paths = files.includePaths.isEmpty && !to.isEmpty ? [to] : files.includePaths.map(joined)
            included = Set(paths)
            for path in paths + files.excludePaths.map(joined) { cover(path) }
        }

        mutating func cover(_ path: Path) {
            var rest = path
            while covered.insert(rest).inserted, let slash = rest.lastIndex(of: GoPath.slash) { rest = rest[..<slash] }
        }
    }

    private let limits: ConfigLimits
    private let version: WerfVersion
    /// Of all images so far: their number grows with the square of the mappings that share a target.
    private var comparisons = 0

    init(limits: ConfigLimits, version: WerfVersion) {
        self.limits = limits
        self.version = version
    }

    mutating func add(to image: inout StapelImage) throws(ConfigError) {
        let mappings = image.git.map { ($0.files, $0.location) } + image.imports.map { ($0.files, $0.location) }
        guard mappings.count > 1 else { return }
        var targets = mappings.map { Target($0, $1) }
        let byDirectory = Dictionary(grouping: targets.indices) { targets[$0].to }
        // werf 3 compares no two imports. An image that werf 2 refuses has only that meaning.
        let mergesImports = version.mergesImports || Self.haveCommonTarget(image.imports)
        let gitByDirectory = Dictionary(grouping: image.git.indices) { targets[$0].to }
        for inner in targets.indices {
            let candidates = mergesImports && inner >= image.git.count ? gitByDirectory : byDirectory
            let paths = targets[inner].paths
            let location = targets[inner].location
            for directory in Self.selfAndParents(of: targets[inner].to) {
                for outer in candidates[directory] ?? [] where outer != inner {
                    try exclude(paths, at: location, from: &targets[outer])
                }
            }
        }
        for index in image.git.indices { image.git[index].files.excludePaths += targets[index].additions }
        for index in image.imports.indices {
            image.imports[index].files.excludePaths += targets[image.git.count + index].additions
        }
    }

    private mutating func exclude(
        _ paths: [Path], at location: ConfigLocation, from outer: inout Target
    ) throws(ConfigError) {
        comparisons += max(paths.count, 1)
        guard comparisons <= limits.pathComparisons else {
            throw location.error(
                "git mappings and imports with nested targets take more than \(limits.pathComparisons) comparisons.",
                hint: limits.hint)
        }
        if paths.isEmpty, outer.paths.isEmpty { throw Self.conflict([], location, outer.location) }
        for path in paths {
            guard !outer.included.contains(path) else { throw Self.conflict(path, location, outer.location) }
            guard !outer.covered.contains(path) else { continue }
            outer.cover(path)
            let relative = outer.to.isEmpty ? path : path.dropFirst(outer.to.count + 1)
            outer.additions.append(relative.isEmpty ? "." : GoPath.text(relative))
        }
    }

    /// Whether `exclude` would find a conflict between two of them.
    static func haveCommonTarget(_ imports: [StapelImport]) -> Bool {
        guard imports.count > 1 else { return false }
        let targets = imports.map { Target($0.files, $0.location) }
        let paths = targets.flatMap { target -> [Path] in target.paths.isEmpty ? [target.to] : Array(target.included) }
        return Set(paths).count < paths.count
    }

    private static func selfAndParents(of path: Path) -> [Path] {
        guard !path.isEmpty else { return [path] }
        return [[], path] + path.indices.filter { path[$0] == GoPath.slash }.map { path[..<$0] }
    }

    private static func conflict(_ path: Path, _ one: ConfigLocation, _ other: ConfigLocation) -> ConfigError {
        let (first, second) = one.line < other.line ? (one, other) : (other, one)
        return second.error(
            "/\(GoPath.text(path)) is also the target of the git mapping or import on line \(first.line).",
            hint: "Give them different `to`, or `includePaths` that have no path in common.")
    }
}
