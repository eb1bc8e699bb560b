// What a project that is in no repository still asks of this module: its own files, and clones of remotes.
import FileTrees
import Foundation
import SystemPackage
import Testing

@testable import Git

@Suite struct `Without a repository` {
    let directory: GitFixture

    init() throws {
        directory = try GitFixture()
        try directory.remove(".git")
    }

    @Test func `project files come from the disk, and no link leads out`() throws {
        try directory.write("docker/Dockerfile", "FROM scratch")
        try directory.link("Dockerfile", to: "docker/Dockerfile")
        try directory.link("out", to: "../elsewhere")
        let files = GitProjectFiles(directory: directory.path)
        #expect(try files.read("Dockerfile") == Array("FROM scratch".utf8))
        #expect(try files.read(".dockerignore") == nil)
        #expect(try files.glob("docker/*") == ["docker/Dockerfile"])
        #expect(throws: GitError.self) { try files.read("out") }
    }

    @Test func `a failed fetch is repeated only after it is forgotten`() throws {
        let (remote, late) = (try GitFixture(committing: ["a": "1"]), directory.path.appending("late.git").string)
        let remotes = CloneStore(directory.program, in: directory.path, projectDirectory: directory.path)
        #expect(throws: GitError.self) { try remotes.open(RemoteURL(late), at: .defaultBranch) }
        _ = try remote.git("clone", "--quiet", "--bare", ".", late)
        #expect(throws: GitError.self) { try remotes.open(RemoteURL(late), at: .defaultBranch) }
        remotes.forgetFailures()
        #expect(try remotes.open(RemoteURL(late), at: .defaultBranch).head.hex == remote.git("rev-parse", "HEAD"))
    }

    @Test func `a remote is cloned into the given directory`() throws {
        let remote = try GitFixture(committing: ["a": "1"])
        let remotes = CloneStore(directory.program, in: directory.path, projectDirectory: directory.path)
        let clone = try remotes.open(RemoteURL(remote.url.path), at: .defaultBranch)
        #expect(try clone.head.hex == remote.git("rev-parse", "HEAD"))
        #expect(try clone.files(of: clone.head).tree.files().map(\.path) == [Array("a".utf8)])
        #expect(clone.gitDirectory.starts(with: directory.path))
    }
}
