// What `weft includes` does: it needs the project's files, and no werf.yaml.
import BuildInputs
import FoundationEssentials
import Git
import Includes
import Linux
import Projects
import SystemPackage

package struct ProjectIncludes {
    /// The source of the project's own files in a listing.
    package static let local = "local"

    private let flags: ProjectOpening
    private let repository: Repository
    private let options: ProjectOptions
    private let committed: CommitFiles
    private let environment = ProcessInfo.processInfo.environment

    package init(_ flags: ProjectOpening) throws {
        self.flags = flags
        repository = try ProjectRepository.repository(flags)
        options = try ProjectRepository.options(flags, repository, environment)
        let outputs = OutputFiles([], in: repository)
        let commit =
            try flags.dev
            ? repository.devCommit(ignore: flags.devIgnore, outputs: outputs, branch: flags.devBranch).id
            : repository.head
        committed = try repository.files(of: commit)
    }

    /// Writes the lock file for the configuration on the disk: the two are committed together.
    /// - Returns: false when it was up to date.
    package func update() throws -> Bool {
        let disk = GitProjectFiles(committed, in: repository, giterminism: .loose)
        guard
            let resolver = try IncludeResolver(
                disk, options: options, remotes: repository.remotes,
                secret: { [environment] in try $0.bytes(environment: environment) })
        else {
            throw ConfigError(
                file: Include.configPath,
                problem: try disk.exists(Include.configPath) ? "the file lists no includes." : "file not found.",
                hint: "List the repositories there, under `includes:`.")
        }
        let lock = try resolver.latest()
        _ = try resolver.files(at: lock)
        let bytes = Array(lock.text.utf8)
        if (try? disk.read(IncludesLock.path)) == bytes { return false }
        try AtomicFile.write(
            bytes, to: repository.projectDirectory.appending(IncludesLock.path), mode: 0o644, durability: .content)
        return true
    }

    /// The files that match a glob, each with the source that it is read from; sorted.
    /// - Parameter sources: `local`, or parts of URLs; none for all.
    package func list(_ globs: [String], from sources: [String]) throws -> [(path: String, source: String)] {
        let own = GitProjectFiles(
            committed, in: repository, giterminism: .strict(allowsUncommitted: nil, isDevelopment: true))
        let includes = try files().includes
        var found: [String: String] = [:]
        for glob in globs.isEmpty ? ["**"] : globs {
            for path in try own.glob(glob) { found[path] = Self.local }
            for include in includes {
                for path in try include.glob(glob) where found[path] == nil { found[path] = include.source }
            }
        }
        func isWanted(_ source: String) -> Bool {
            sources.isEmpty
                || sources.contains { $0 == Self.local ? source == $0 : source != Self.local && source.contains($0) }
        }
        return found.filter { isWanted($0.value) }.map { ($0.key, $0.value) }.sorted { $0.path < $1.path }
    }

    /// What `.Files.Get` gives a template.
    package func read(_ path: String) throws -> [UInt8] {
        let cleaned = FilePath(String(path.drop { $0 == "/" })).lexicallyNormalized().string
        guard let bytes = try files().templateFiles.read(cleaned) else {
            throw ConfigError(
                file: path, problem: "file not found in the project or its includes.",
                hint: "`weft includes ls-files` lists them.")
        }
        return bytes
    }

    private func files() throws -> ProjectFileSet {
        try ProjectRepository.files(flags, options, repository, committed, SeenChanges(repository), environment)
    }
}
