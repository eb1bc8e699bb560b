// One bare clone in the cache of remotes: what it has, and fetching into it.
import FileTrees
import Glibc
import Linux
import SystemPackage

struct RemoteClone: Sendable {
    /// The repository that the cache belongs to.
    struct Host: Sendable {
        var git: GitProgram
        let workTree: FilePath
        let commonDirectory: FilePath
        /// False for a directory that only holds the cache: it has no configuration.
        var isRepository = true
        /// Gets the directory of a clone before it is read or created.
        var willUse: @Sendable (FilePath) throws -> Void = { _ in }
    }

    /// The raw value is the bytes of an object id.
    enum Format: Int { case sha1 = 20, sha256 = 32 }

    /// Where the remote's HEAD is kept.
    private static let remoteHead = "refs/remote/HEAD"

    let directory: FilePath
    /// Git in the clone, whose `origin` is the URL: git-lfs downloads from there. No URL is stored, so no token is.
    let git: GitProgram
    let objects: ObjectReader
    private let gitWithHeader: GitProgram?
    private let url: RemoteURL
    private let format: Format
    private let host: Host

    /// Creates nothing on disk.
    /// - Parameter format: nil takes SHA-1, unless there is a clone with SHA-256.
    init(_ access: CloneStore.Access, format: Format?, in host: Host) throws {
        func directory(_ format: Format) -> FilePath {
            // A CI job's token is part of its URL, and another one each time.
            let name = ContentDigest(of: Array("\(format.rawValue) \(access.url)".utf8)).hex.prefix(32)
            return host.commonDirectory.appending("weft/remotes/\(name).git")
        }
        self.format = format ?? (Self.exists("HEAD", in: directory(.sha256)) ? .sha256 : .sha1)
        self.directory = directory(self.format)
        try host.willUse(self.directory)
        url = access.url
        self.host = host
        let local =
            try host.isRepository ? GitConfig(host.git, in: host.workTree, ["--local", "--includes"]).entries : []
        let variables = ["GIT_DIR=\(self.directory)", "GIT_PROTOCOL_FROM_USER=\(access.isFromUser ? 1 : 0)"]
        func program(_ overrides: [GitConfig.Entry]) throws -> GitProgram {
            try host.git.forRemotes(
                in: host.workTree,
                config: local.filter { Self.isInherited($0.key) } + [("remote.origin.url", access.url.text)],
                overrides: overrides, variables: variables + (access.credentials?.auth.variables ?? []))
        }
        git = try program(access.credentials.map { $0.auth.config(for: $0.url) } ?? [])
        gitWithHeader = try access.credentials.flatMap { $0.auth.headerConfig(for: $0.url) }.map(program)
        // Git runs in the work tree, where a URL that is a relative path begins.
        objects = ObjectReader(git, repository: host.workTree, gitDirectory: self.directory)
    }

    /// What the repository's own configuration says about reaching remotes. Headers and credentials that name no URL are
    /// meant for its own remote, and must not go to a host that a file of the commit chooses.
    private static func isInherited(_ key: String) -> Bool {
        let parts = key.split(separator: ".")
        switch parts.first {
        case "url", "protocol": return true
        case "http", "credential": return parts.count > 2
        default: return key == "core.sshcommand"
        }
    }

    private static func exists(_ name: String, in directory: FilePath) -> Bool {
        (try? DiskDirectory(directory).status(Array(name.utf8))) != nil
    }

    /// The remote was a shallow clone itself.
    var isShallow: Bool { Self.exists("shallow", in: directory) }

    // MARK: Reading

    /// Nil when the clone lacks it. A reference that `fetchAll` does not update is never found.
    func commit(of revision: RemoteRevision) throws -> ObjectID? {
        switch revision {
        case .defaultBranch, .reference("HEAD"): try commit(ofReference: Self.remoteHead)
        case .branch(let name): try commit(ofReference: "refs/heads/\(name)")
        case .tag(let name): try commit(ofReference: "refs/tags/\(name)")
        case .commit(let digits): try commit(beginning: digits.lowercased())
        case .reference(let name) where Self.isUnlisted(name): nil
        case .reference(let name) where name.hasPrefix("refs/"): try commit(ofReference: name)
        case .reference(let name): try commit(of: .branch(name)) ?? commit(of: .tag(name))
        }
    }

    private static func isUnlisted(_ name: String) -> Bool {
        name.hasPrefix("refs/") && !name.hasPrefix("refs/heads/") && !name.hasPrefix("refs/tags/")
    }

    /// `rev-parse` would also find a branch or a tag that is named `refs/...`.
    private func commit(ofReference name: String) throws -> ObjectID? {
        try ObjectID(ask(["show-ref", "--verify", "--hash", name]) ?? "").flatMap(peeled)
    }

    private func peeled(_ id: ObjectID) throws -> ObjectID? {
        try ObjectID(ask(["rev-parse", "--verify", "--quiet", "\(id)^{commit}"]) ?? "")
    }

    private func commit(beginning digits: String) throws -> ObjectID? {
        if digits.utf8.count == format.rawValue * 2 {
            return try ObjectID(digits).flatMap(peeled).flatMap { try isComplete($0) ? $0 : nil }
        }
        let listed = try git.ask(["rev-parse", "--disambiguate=\(digits)"], in: host.workTree).output
        let ids = listed.split(separator: UInt8(ascii: "\n")).compactMap { ObjectID(hex: $0) }
        let commits = try Set(ids.compactMap(peeled)).filter(isComplete)
        guard commits.count <= 1 else { throw GitError.ambiguousCommit(digits, url: url.description) }
        return commits.first
    }

    /// An interrupted fetch may have left a commit without its trees.
    private func isComplete(_ commit: ObjectID) throws -> Bool {
        try ask(["rev-list", "--objects", "--quiet", commit.hex, "--not", "--all", "--"]) != nil
    }

    /// The first line that git prints; nil when it fails.
    private func ask(_ arguments: [String]) throws -> String? {
        let answer = try git.ask(arguments, in: host.workTree)
        return answer.status == .exited(0) ? answer.firstLine : nil
    }

    // MARK: Fetching

    /// Empties the clone if it is damaged, so that it is fetched again.
    func repair() throws {
        guard host.git.mayFetch, (try? DiskDirectory(directory)) != nil, !seal.isIntact else { return }
        try withFetchLock(directory, repairLocked)
    }

    private var seal: CloneSeal { CloneSeal(of: directory) }

    private func repairLocked() throws {
        guard !seal.isIntact else { return }
        // Another build may be creating the clone, under this lock.
        try? withFetchLock(host.commonDirectory, seal.removeLockFiles)
        switch try git.ask(["fsck", "--no-dangling", "--no-progress"], in: host.workTree).status {
        // Without a new seal, the next build checks it again.
        case .exited(0): try? seal.renew(wasIntact: false)
        case .exited:
            try withFetchLock(host.commonDirectory) {
                try seal.removeContents()
                try create()
            }
        default: break
        }
    }

    private func create() throws {
        let arguments = ["init", "--quiet", "--bare", "--template=", "--object-format=\(format)", directory.string]
        _ = try host.git.run(arguments, in: host.workTree)
        try? seal.renew(wasIntact: false)
    }

    /// Branches, tags and HEAD. As a pattern, HEAD may be missing.
    func fetchAll() throws {
        try withFetchLock(host.commonDirectory) { if try ask(["rev-parse", "--git-dir"]) == nil { try create() } }
        let refspecs = ["+refs/heads/*:refs/heads/*", "+refs/tags/*:refs/tags/*", "+HEAD*:\(Self.remoteHead)*"]
        try fetch(["--prune", "origin"] + refspecs)
    }

    /// A commit that no branch or tag leads to, or a reference of another kind. Nil when the remote has no such thing.
    func fetchUnlisted(_ revision: RemoteRevision) throws -> ObjectID? {
        let (source, target): (String, String)
        switch revision {
        case .commit(let id) where id.utf8.count == format.rawValue * 2:
            source = id.lowercased()
            target = "refs/commits/\(id.lowercased())"
        case .reference(let name) where Self.isUnlisted(name):
            source = name
            target = "refs/named/\(ContentDigest(of: Array(name.utf8)).hex)"
        case .reference(let name) where name.contains("/") && !name.hasPrefix("refs/"):
            return try commit(of: .reference("refs/" + name)) ?? fetchUnlisted(.reference("refs/" + name))
        default: return nil
        }
        do {
            try fetch(["origin", "+\(source):\(target)"])
        } catch let error as GitError {
            let absent = ["not our ref", "unadvertised", "couldn't find remote ref"]
            guard absent.contains(where: error.description.contains) else { throw error }
            return nil
        }
        return try commit(ofReference: target)
    }

    private func fetch(_ arguments: [String]) throws {
        try withFetchLock(directory) {
            try repairLocked()
            do { try loggedIn { try $0.fetch(["--update-shallow"] + arguments, from: url, in: host.workTree) } } catch {
                // A repository's clones may belong to another user, and only git writes to them.
                if !host.isRepository { try? removeUnfinishedObjects() }
                throw error
            }
            try? seal.renew(wasIntact: true)
        }
    }

    /// Sends the login with the first request. After a redirect or a refusal it asks again without: the token may be meant for
    /// another repository, and this one be public or have a login in its URL.
    private func loggedIn(_ request: (GitProgram) throws -> Void) throws {
        guard let gitWithHeader else { return try request(git) }
        let refusals = ["error: 30", "error: 40", "not found", "Authentication failed", "could not read"]
        do { try request(gitWithHeader) } catch GitError.fetchFailed(_, let message)
            where refusals.contains(where: message.contains)
        {
            try request(git)
        }
    }

    /// git leaves what a failed fetch has written, which may be what filled the disk.
    private func removeUnfinishedObjects() throws {
        let flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW
        let objects = try Kernel.open(FileName(directory.appending("objects").string), flags: flags)
        let children = try Kernel.names(in: objects).lazy.compactMap { try? Kernel.open($0, at: objects, flags: flags) }
        func sweep(_ parent: Handle) throws {
            for name in try Kernel.names(in: parent) where name.content.starts(with: "tmp_".utf8) {
                try? Kernel.remove(name, at: parent)
            }
        }
        try sweep(objects)
        for child in children { try sweep(child) }
    }
}
