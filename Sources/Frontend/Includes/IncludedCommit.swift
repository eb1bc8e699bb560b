// The files that one include takes from a commit, at their places in the project.
import FileTrees
import Git
import GoCompat
import Projects

/// As in werf, files are read as the commit stores them: no filter runs, and no submodule below `add` is entered.
struct IncludedCommit: IncludedFiles {
    let source: String
    let paths: [String]
    /// The path in the repository of each of `paths`.
    private let origins: [String: String]
    private let files: GitProjectFiles

    init(_ mapping: FileMapping, of repository: Repository, source: RemoteURL) throws {
        let commit = try repository.files(of: repository.head)
        let add = PathBytes(mapping.add.utf8.dropFirst())
        let to = PathBytes(mapping.to.utf8.dropFirst())
        let globs = AllOf([try IncludeGlobs(mapping.includePaths), try ExcludeGlobs(mapping.excludePaths)])
        var origins: [String: String] = [:]
        for file in try commit.tree.listing(scope: add, matcher: BasePath(add, globs), entering: { _ in false }).files {
            var inner = file.path.dropFirst(add.count).drop { $0 == GoPath.slash }
            // A single file that goes to the root keeps its name.
            if inner.isEmpty, to.isEmpty { inner = file.path.split(separator: GoPath.slash).last ?? [] }
            let parts = [to[...], inner].filter { !$0.isEmpty }
            origins[GoPath.text(Array(parts.joined(separator: [GoPath.slash])))] = GoPath.text(file.path)
        }
        self.source = source.description
        self.origins = origins
        paths = origins.keys.sorted()
        // The commit has no work tree to be compared with.
        files = GitProjectFiles(
            commit, in: repository, giterminism: .strict(allowsUncommitted: nil, isDevelopment: true))
    }

    func contains(_ path: String) -> Bool { origins[path] != nil }

    /// Links are followed inside the included repository.
    func read(_ path: String) throws -> [UInt8]? {
        guard let origin = origins[path] else { return nil }
        let problem: String
        do {
            if let bytes = try files.read(origin) { return bytes }
            problem = "\(origin) is a link to a file that does not exist."
        } catch GitError.linkLeavesRepository(_, let target) {
            problem = "\(origin) is a link to \(target), which is outside of that repository."
        } catch {
            problem = "\(error)"
        }
        throw ConfigError(
            file: path, problem: "in \(source), \(problem)",
            hint: "Fix it there, or add it to `excludePaths` in \(Include.configPath).")
    }

    func glob(_ pattern: String) throws -> [String] {
        let globs = try IncludeGlobs([pattern])
        return paths.filter { globs.isMatched($0) }
    }
}
