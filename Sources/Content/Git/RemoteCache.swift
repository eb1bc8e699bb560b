// Bare clones of remote repositories, one for each URL, that any number of builds read and fetch into at once.
import FileTrees
import Linux
import SystemPackage

/// The clones are in the repository's git directory and only git writes them, so under sudo they are its owner's. Objects
/// are never pruned: readers take no lock. Deleting the directory between builds costs time, nothing else.
struct RemoteCache: Sendable {
    private let repository: Repository

    init(of repository: Repository) { self.repository = repository }

    /// A clone of `url` with `commit` and all its history. The remote is asked only when the clone lacks them.
    func objects(of url: RemoteURL, holding commit: ObjectID) throws -> ObjectReader {
        guard url.isWellFormed else { throw GitError.badRemoteURL(url.description.debugDescription) }
        // A CI job's token is part of its URL, and another one each time.
        let name = ContentDigest(of: Array("\(commit.byteCount) \(url)".utf8)).hex.prefix(32)
        let directory = repository.commonDirectory.appending("weft/remotes/\(name).git")
        let git = try git(for: url, at: directory)
        // Git runs in the work tree, where a URL that is a relative path begins.
        let objects = ObjectReader(git, repository: repository.workTree, gitDirectory: directory)
        if try has(commit, git) { return objects }
        guard git.mayFetch else { throw GitError.commitNotInRemote(commit.hex, url: url.description) }
        try locked(repository.commonDirectory) {
            let format = "--object-format=" + (commit.byteCount == 20 ? "sha1" : "sha256")
            guard try git.ask(["rev-parse", "--git-dir"], in: repository.workTree).status != .exited(0) else { return }
            let arguments = ["init", "--quiet", "--bare", "--template=", format, directory.string]
            _ = try repository.git.run(arguments, in: repository.workTree)
        }
        try locked(directory) { try fetch(commit, from: url, git) }
        return objects
    }

    /// As `git submodule update`: branches and tags, and then the commit by its id, which not every server allows.
    private func fetch(_ commit: ObjectID, from url: RemoteURL, _ git: GitProgram) throws {
        if try has(commit, git) { return }
        let all = ["--prune", "origin", "+refs/heads/*:refs/heads/*", "+refs/tags/*:refs/tags/*"]
        try git.fetch(all, from: url, in: repository.workTree)
        if try has(commit, git) { return }
        do {
            try git.fetch(["origin", "+\(commit):refs/commits/\(commit)"], from: url, in: repository.workTree)
        } catch {
            guard ["not our ref", "unadvertised"].contains(where: error.description.contains) else { throw error }
            throw GitError.commitNotInRemote(commit.hex, url: url.description)
        }
    }

    /// An interrupted fetch may have left a commit without its trees.
    private func has(_ commit: ObjectID, _ git: GitProgram) throws -> Bool {
        let arguments = ["rev-list", "--objects", "--quiet", commit.hex, "--not", "--all", "--"]
        return try git.ask(arguments, in: repository.workTree).status == .exited(0)
    }

    /// Git in the clone, whose `origin` is `url`: git-lfs downloads from there. No URL is stored, so no token is.
    private func git(for url: RemoteURL, at directory: FilePath) throws -> GitProgram {
        let local = try GitConfig(repository.git, in: repository.workTree, ["--local", "--includes"])
        // The URL comes from a file of the commit: git allows it only the protocols that it allows submodules.
        return repository.git.forRemotes(
            config: local.entries.filter { Self.isInherited($0.key) } + [("remote.origin.url", url.text)],
            variables: ["GIT_DIR=\(directory)", "GIT_PROTOCOL_FROM_USER=0"])
    }

    /// What the repository's own configuration says about reaching remotes. Headers and credentials that name no URL are
    /// meant for its own remote, and must not go to a host that `.gitmodules` chooses.
    private static func isInherited(_ key: String) -> Bool {
        let parts = key.split(separator: ".")
        switch parts.first {
        case "url", "protocol": return true
        case "http", "credential": return parts.count > 2
        default: return key == "core.sshcommand"
        }
    }

    /// The holder's fetch ends by its timeout at the latest. Where the file system can't lock a directory, git's own
    /// locks keep the clone sound, and one of two builds may fail.
    private func locked(_ directory: FilePath, _ body: () throws -> Void) rethrows {
        let lock = try? Flock(directory: directory)
        try? lock?.wait()
        try withExtendedLifetime(lock, body)
    }
}
