// A git repository with one build context in it, and the product's view of that context.
import FileTrees
import Glibc
import GoCompat
import Linux
import Projects
import SystemPackage
import Testing

@testable import BuildInputs
@testable import DockerfileFrontend
@testable import Git

// Safety: paths are passed to system calls for the length of the call only.

/// What a user has on the disk and in werf.yaml.
struct ContextState: Equatable {
    enum Entry: Equatable {
        case file(String, isExecutable: Bool = false)
        case link(String)
    }

    var entries: [String: Entry]
    var ignored: [String] = []
    /// Paths of contextAddFiles.
    var added: [String] = []

    /// The context that a builder would be sent, worked out without the product's walk.
    func visible() throws -> ContextState {
        let patterns = try IgnorePatterns(ignored)
        return ContextState(
            entries: entries.filter { path, _ in
                !patterns.matches(path) || added.contains { (path + "/").hasPrefix($0 + "/") }
            })
    }

    /// Replaces what `directory` holds.
    func write(into directory: String) throws {
        try? Kernel.removeTree(try FileName(directory))
        try Kernel.ensureDirectory(directory, mode: 0o755)
        for (path, entry) in entries {
            var above = directory
            for part in path.split(separator: "/").dropLast() {
                above += "/" + part
                try Kernel.ensureDirectory(above, mode: 0o755)
            }
            switch entry {
            case .link(let target): try #require(unsafe symlink(target, directory + "/" + path) == 0)
            case .file(let text, let isExecutable):
                let name = try FileName(directory + "/" + path)
                try Kernel.writeFile(name, Array(text.utf8), mode: isExecutable ? 0o755 : 0o644)
            }
        }
    }
}

final class ContextProject {
    let scratch: Scratch
    private let directory: String
    private let program = GitProgram(environment: [
        "PATH=/usr/local/bin:/usr/bin:/bin", "GIT_CONFIG_NOSYSTEM=1", "GIT_CONFIG_GLOBAL=/dev/null",
        "GIT_AUTHOR_NAME=T", "GIT_AUTHOR_EMAIL=t@e", "GIT_COMMITTER_NAME=T", "GIT_COMMITTER_EMAIL=t@e",
    ])

    var workTree: String { scratch.path + "/project" }
    var cache: FilePath { FilePath(scratch.path + "/cache") }

    /// - Parameter directory: of the context, in the work tree.
    init(context directory: String = "app") throws {
        scratch = try Scratch()
        self.directory = directory
        for path in [workTree, cache.string] { try Kernel.ensureDirectory(path, mode: 0o755) }
        try git("init", "-q", "--template=")
        try git("commit", "-q", "--allow-empty", "-m", "first")
    }

    func git(_ arguments: String...) throws { _ = try program.run(arguments, in: FilePath(workTree)) }

    func commit() throws {
        try git("add", "-A")
        try git("commit", "-q", "--allow-empty", "-m", "next")
    }

    /// The context after `state` was written: as `--dev` sees it, or committed.
    func context(_ state: ContextState, isDev: Bool = true) throws -> ImageContext {
        try state.write(into: workTree + "/" + directory)
        if !isDev { try commit() }
        return try context(ignored: state.ignored, added: state.added, isDev: isDev)
    }

    func context(ignored: [String] = [], added: [String] = [], isDev: Bool = false) throws -> ImageContext {
        let repository = try Repository.discover(from: FilePath(workTree), git: program)
        let files = try repository.files(of: isDev ? repository.devCommit().id : repository.head)
        return try open(.commit(files, in: repository, changes: nil), ignored: ignored, added: added)
    }

    private func open(_ tree: ProjectTree, ignored: [String], added: [String]) throws -> ImageContext {
        let image = DockerfileImage(
            name: "app", dockerfile: "../Dockerfile", location: ConfigLocation(file: "w", line: 1))
        let source = ContextSource(
            tree, hashes: try BlobHashes(cacheDirectory: cache),
            hasher: TreeHasher(index: FileIndex(cacheDirectory: cache)))
        let spec = ContextSpec(directory: directory, ignore: try IgnorePatterns(ignored), addedPaths: added)
        return try ImageContext(image, source.open(spec))
    }
}
