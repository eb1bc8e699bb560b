// The git repository that a project lives in: found from a folder, with the commit that is built.
package import FileTrees
import Linux
package import SystemPackage

package struct Repository: Sendable {
    /// The top of the work tree, without links.
    package let workTree: FilePath
    /// Where git keeps this work tree's index and HEAD.
    package let gitDirectory: FilePath
    /// Where git keeps the objects and branches that linked work trees share.
    let commonDirectory: FilePath
    /// HEAD's commit.
    package let head: ObjectID
    /// The project's folder from the top of the work tree; empty at the top.
    package let projectPath: String
    /// True when history is cut off: ancestry questions may have no answer.
    package let isShallow: Bool
    package let objects: ObjectReader
    let git: GitProgram
    /// The clones of other repositories that this build reads.
    package let remotes: CloneStore
    /// What this is a clone of, if it is one of `remotes`.
    var origin: CloneStore.Access?

    package var projectDirectory: FilePath {
        projectPath.isEmpty ? workTree : workTree.appending(projectPath)
    }

    /// Finds the repository around `directory`, the project's folder. `workTree` (`--git-work-tree`) names the top of
    /// the work tree when it is not the nearest one.
    package static func discover(
        from directory: FilePath, workTree: FilePath? = nil, git: GitProgram = GitProgram()
    ) throws(GitError) -> Repository {
        let project = try real(directory)
        let start = try workTree.map(real) ?? project
        let question = [
            "rev-parse", "--path-format=absolute", "--show-toplevel", "--git-dir", "--is-shallow-repository",
            "--git-common-dir", "HEAD^{commit}", "--",
        ]
        let (git, answer) = try ask(question, at: start, git)
        let lines = lines(of: answer)
        guard answer.status == .exited(0), lines.count >= 5, let head = ObjectID(lines[4]) else {
            // A git that is too old prints the option that it does not know, so the usual path needs no `git version`.
            if let version = try? GitVersion.installed(git), !version.isSupported { throw .tooOld(version) }
            guard answer.status == .exited(0) else { throw try problem(at: start, git, question, answer) }
            throw .unexpectedOutput(command: "rev-parse", String(decoding: answer.output, as: UTF8.self))
        }
        let top = FilePath(lines[0])
        guard workTree == nil || top == start, let path = path(of: project, in: top) else {
            throw .outsideWorkTree(directory: directory.string, workTree: (workTree ?? top).string)
        }
        let common = FilePath(lines[3])
        // git-lfs and partial clones reach the remote from commands that only read.
        let trusting = try git.withKnownHosts(in: top)
        return Repository(
            workTree: top, gitDirectory: FilePath(lines[1]), commonDirectory: common, head: head, projectPath: path,
            isShallow: lines[2] == "true", objects: ObjectReader(trusting, repository: top, gitDirectory: common),
            git: trusting,
            remotes: CloneStore(
                RemoteClone.Host(git: git, workTree: top, commonDirectory: common), projectDirectory: project))
    }

    /// Asked by whom the folder belongs to, where root builds. One who may not reach it leaves it to git's own judgement
    /// (`safe.directory`) whether root may trust it.
    private static func ask(
        _ question: [String], at start: FilePath, _ git: GitProgram
    ) throws(GitError) -> (GitProgram, GitProgram.Answer) {
        if let owned = git.owned(by: start) {
            let answer = try owned.ask(question, in: start)
            if !answer.isForbidden { return (owned, answer) }
        }
        return (git, try git.ask(question, in: start))
    }

    /// Cut by bytes: the name of a folder may end in a carriage return, which with the line's end is one Character.
    private static func lines(of answer: GitProgram.Answer) -> [String] {
        answer.output.split(separator: UInt8(ascii: "\n")).map { String(decoding: $0, as: UTF8.self) }
    }

    static func real(_ path: FilePath) throws(GitError) -> FilePath {
        do { return try Kernel.realPath(path) } catch {
            throw .system(operation: "looking up the directory", path: path.string, code: error.reason)
        }
    }

    private static func path(of project: FilePath, in top: FilePath) -> String? {
        var rest = project
        return rest.removePrefix(top) ? rest.string : nil
    }

    /// Why there is nothing to build from.
    private static func problem(
        at start: FilePath, _ git: GitProgram, _ question: [String], _ answer: GitProgram.Answer
    ) throws(GitError) -> GitError {
        if let untrusted = answer.untrusted { return .notOurs(untrusted) }
        let kind = try git.ask(["rev-parse", "--is-bare-repository", "--is-inside-work-tree"], in: start)
        guard kind.status == .exited(0) else {
            let isAbsent = kind.message.contains("not a git repository")
            return isAbsent ? .notARepository(start.string) : git.failure(question, kind, in: start)
        }
        let facts = lines(of: kind)
        if facts.first == "true" { return .bareRepository(start.string) }
        if facts.last == "false" { return .noWorkTree(start.string) }
        let head = try git.ask(["rev-parse", "--verify", "--quiet", "HEAD^{commit}"], in: start)
        return head.status == .exited(0) ? git.failure(question, answer, in: start) : .noCommits(start.string)
    }

    /// The same repository, read without ever asking a remote for an object.
    package func withoutFetching() -> Repository {
        let git = git.withoutFetching()
        return Repository(
            workTree: workTree, gitDirectory: gitDirectory, commonDirectory: commonDirectory, head: head,
            projectPath: projectPath, isShallow: isShallow,
            objects: ObjectReader(git, repository: workTree), git: git,
            remotes: remotes.withoutFetching(), origin: origin)
    }

    package func commit(_ id: ObjectID) throws -> Commit { try objects.commit(id) }
}

extension ObjectReader {
    /// Bytes of a commit object.
    private static let commitMax = 16 * 1_024 * 1_024

    func commit(_ id: ObjectID) throws -> Commit {
        let bytes = try object(id, type: "commit", limitBytes: Self.commitMax)
        guard let commit = Commit(id: id, bytes: bytes) else {
            throw GitError.unexpectedOutput(
                command: "cat-file commit \(id)", String(decoding: bytes.prefix(200), as: UTF8.self))
        }
        return commit
    }
}
