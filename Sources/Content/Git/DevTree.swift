// Writes the work tree as a git tree, including the edits in its submodules.
import FileTrees
import Glibc
import GoCompat
import Linux
import SystemPackage

// Safety: fnmatch(3) borrows its strings for the length of the call.

/// What the development mode leaves out of one repository.
struct DevExclusions {
    /// `--dev-ignore`: pathspecs without magic (gitglossary(7)). What they name stays as it is in HEAD.
    var patterns: [String] = []
    /// weft's own output files, which stay as they are in the index.
    var files: [String] = []

    /// Git refuses a pathspec that begins inside a submodule.
    func outside(_ submodules: [String]) -> DevExclusions {
        func isOutside(_ path: String) -> Bool {
            !submodules.contains { Self.cleaned(path).hasPrefix($0 + "/") }
        }
        return DevExclusions(patterns: patterns.filter(isOutside), files: files.filter(isOutside))
    }

    /// The same exclusions from the top of a submodule; nil when they name all of it.
    func inside(_ submodule: String) -> DevExclusions? {
        var inner = DevExclusions()
        for pattern in patterns.map(Self.cleaned) {
            if pattern == "." || submodule.hasPrefix(pattern + "/") || Self.matches(pattern, submodule) { return nil }
            // A star matches slashes, so the one that takes the submodule's path may go on inside it.
            for cut in Array(pattern.indices.dropFirst()) + [pattern.endIndex]
            where Self.matches(String(pattern[..<cut]), submodule + "/") {
                let rest = (pattern[..<cut].hasSuffix("*") ? "*" : "") + pattern[cut...]
                if !rest.isEmpty, !rest.hasPrefix("/") { inner.patterns.append(String(rest)) }
            }
        }
        inner.files = files.filter { $0.hasPrefix(submodule + "/") }.map { String($0.dropFirst(submodule.count + 1)) }
        return inner
    }

    private static func cleaned(_ pattern: String) -> String { GoPath.clean(String(pattern.drop { $0 == "/" })) }

    private static func matches(_ pattern: String, _ path: String) -> Bool {
        unsafe pattern == path || fnmatch(pattern, path, 0) == 0
    }
}

/// The tree is written through a private copy of the user's index. The user's index therefore stays as it is, and git does
/// not read unchanged files again.
struct DevTree {
    let repository: Repository

    func write(excluding all: DevExclusions) throws -> ObjectID {
        let index = try PrivateIndex(of: repository, readsAssumedUnchanged: true)
        let mayEnterSubmodule = (all.patterns + all.files).contains { $0.contains("/") }
        let own = mayEnterSubmodule ? all.outside(try index.submodules().map { GoPath.text($0.path) }) : all
        if !own.patterns.isEmpty {
            // Staged changes of ignored files are taken back.
            let patterns = own.patterns.map { ":(top,glob)" + $0 } + own.patterns.map { ":(top)" + $0 }
            _ = try index.run(
                ["reset", "--quiet", repository.head.hex] + Self.pathspecInput, input: Self.input(patterns))
        }
        try add(excluding: own, to: index)
        var lines: [UInt8] = []
        for (path, recorded) in try index.submodules() {
            guard let inner = all.inside(GoPath.text(path)), let commit = try submodule(at: path)?.snapshot(inner),
                commit != recorded
            else { continue }
            lines += Array("160000 \(commit)\t".utf8) + path + [0]
        }
        if !lines.isEmpty { _ = try index.run(["update-index", "-z", "--index-info"], input: lines) }
        return try ObjectID(output: index.run(["write-tree"]), of: "write-tree")
    }

    private func add(excluding own: DevExclusions, to index: PrivateIndex) throws(GitError) {
        let arguments = ["add", "--all", "--no-ignore-errors"] + Self.pathspecInput
        let pathspecs = [":."] + own.patterns.map { ":!" + $0 } + own.files.map { ":(exclude,literal)" + $0 }
        let answer = try index.ask(arguments, input: Self.input(pathspecs))
        // When an exclusion names what .gitignore names too, git adds all the rest and then exits with 1.
        let isOnlyIgnored =
            answer.status == .exited(1) && answer.message.contains("paths are ignored by one of your .gitignore")
            && !answer.message.contains("sparse-checkout")
        guard answer.status == .exited(0) || isOnlyIgnored else {
            throw repository.git.failure(arguments, answer, in: repository.workTree)
        }
    }

    /// Returns nil unless the submodule is checked out.
    private func submodule(at path: PathBytes) throws(GitError) -> DevTree? {
        guard let directory = repository.checkout(ofSubmodule: path) else { return nil }
        do {
            return try DevTree(repository: .discover(from: directory, workTree: directory, git: repository.git))
        } catch {
            switch error {
            case .outsideWorkTree, .notARepository: return nil
            default: throw error
            }
        }
    }

    /// HEAD, or a commit of the work tree on top of it. That has HEAD's time, so equal edits give the same commit again,
    /// and no branch has to keep it.
    private func snapshot(_ exclusions: DevExclusions) throws -> ObjectID {
        let tree = try write(excluding: exclusions)
        let last = try repository.commit(repository.head)
        return try tree == last.tree
            ? repository.head : repository.commitTree(tree, parents: [repository.head], seconds: last.time.seconds)
    }

    private static let pathspecInput = ["--pathspec-from-file=-", "--pathspec-file-nul"]

    private static func input(_ pathspecs: [String]) -> [UInt8] { Array(pathspecs.joined(separator: "\0").utf8) }
}
