// The files that includes bring, and their precedence: the project's own, then includes from last to first.

/// The files of one include, by their paths from the project's root.
package protocol IncludedFiles: Sendable {
    /// The repository, without credentials.
    var source: String { get }
    /// Sorted.
    var paths: [String] { get }
    func contains(_ path: String) -> Bool
    /// Nil when there is no such file.
    func read(_ path: String) throws -> [UInt8]?
    /// As `ProjectFiles.glob`.
    func glob(_ pattern: String) throws -> [String]
}

/// `exists` and `isDirectory` see the project alone, as in werf 2. `TemplateFiles` adds the includes for werf 3.
struct OverlaidFiles: ProjectFiles {
    /// Nil: the includes alone.
    let project: (any ProjectFiles)?
    /// The first goes before the others.
    let includes: [any IncludedFiles]

    /// A file of the project hides an included one even where it may not be read.
    func read(_ path: String) throws -> [UInt8]? {
        guard let include = includes.first(where: { $0.contains(path) }), try project?.isAnywhere(path) != true else {
            return try project?.read(path)
        }
        return try include.read(path)
    }

    func isAnywhere(_ path: String) throws -> Bool {
        try project?.isAnywhere(path) == true || includes.contains { $0.contains(path) }
    }

    func glob(_ pattern: String) throws -> [String] {
        try Set((project?.glob(pattern) ?? []) + includes.flatMap { try $0.glob(pattern) }).sorted()
    }

    func expect(_ paths: [String]) { project?.expect(paths) }
    func exists(_ path: String) throws -> Bool { try project?.exists(path) ?? false }
    func isDirectory(_ path: String) throws -> Bool { try project?.isDirectory(path) ?? false }
    func list(under folder: String, suffix: String) throws -> [String] {
        try project?.list(under: folder, suffix: suffix) ?? []
    }
}

extension IncludedFiles {
    /// How messages call one of its files.
    func title(of path: String) -> String { "\(path) (included from \(source))" }

    var alone: any ProjectFiles { OverlaidFiles(project: nil, includes: [self]) }
}
