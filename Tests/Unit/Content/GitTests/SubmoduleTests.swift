// Submodules that are not checked out: when they are fetched, from where, and what a bad remote leads to.
import FileTrees
import Foundation
import GoCompat
import SystemPackage
import TestSupport
import Testing

@testable import Git

/// `app` has the submodule `lib`, which has `deep`, both by relative URLs; `clone` is a plain clone of `app`.
private struct Remotes {
    let root: GitFixture
    let deep: GitFixture
    let lib: GitFixture
    let app: GitFixture
    let clone: GitFixture

    init() throws {
        root = try GitFixture()
        deep = try GitFixture(committing: ["d": "deep"], inside: root.url, named: "remotes/deep")
        lib = try GitFixture(committing: ["l": "lib"], inside: root.url, named: "remotes/lib")
        try lib.git("submodule", "--quiet", "add", "../deep", "sub/deep")
        try lib.commit()
        app = try GitFixture(committing: ["a": "app"], inside: root.url, named: "remotes/app")
        try app.git("submodule", "--quiet", "add", "--name", "the.Lib", "../lib", "lib")
        try app.commit()
        try root.git("clone", "--quiet", app.path.string, "clone")
        clone = try GitFixture(inside: root.url, named: "clone")
        try clone.git("config", "protocol.file.allow", "always")
    }

    var cachedCount: Int {
        (try? FileManager.default.contentsOfDirectory(atPath: clone.path.string + "/.git/weft/remotes"))?.count ?? 0
    }

    func text(_ path: String, git: GitProgram? = nil) throws -> String {
        try Self.text(path, in: Repository.discover(from: clone.path, git: git ?? clone.program))
    }

    static func text(_ path: String, in repository: Repository) throws -> String {
        let files = try repository.files(of: repository.head)
        return try files.tree.node(at: Array(path.utf8)).map { GoPath.text(try files.bytes(of: $0)) } ?? "missing"
    }

    func failure(git: GitProgram? = nil) -> String {
        do { return "read " + (try text("lib/l", git: git)) } catch { return "\(error)" }
    }
}

@Suite(.tags(.io)) struct `Submodules that are not checked out` {
    @Test func `are fetched one by one as paths lead into them, and once`() throws {
        let remotes = try Remotes()
        #expect(try remotes.text("a") == "app" && remotes.cachedCount == 0)
        #expect(try remotes.text("lib/l") == "lib" && remotes.cachedCount == 1)
        #expect(try remotes.text("lib/sub/deep/d") == "deep" && remotes.cachedCount == 2)
        #expect(try remotes.clone.git("status", "--porcelain", "--ignored") == "")
        #expect(try FileManager.default.contentsOfDirectory(atPath: remotes.clone.path.string + "/lib") == [])
        try remotes.root.remove("remotes")
        #expect(try remotes.text("lib/sub/deep/d") == "deep")
    }

    @Test func `are fetched when the checkout lacks the commit, even one that no branch has`() throws {
        let remotes = try Remotes()
        try remotes.clone.git("submodule", "--quiet", "update", "--init")
        #expect(try remotes.text("lib/l") == "lib" && remotes.cachedCount == 0)
        try remotes.lib.write("l", "newer")
        try remotes.lib.commit()
        let newer = try remotes.lib.git("rev-parse", "HEAD")
        try remotes.lib.git("update-ref", "refs/pull/1/head", newer)
        try remotes.lib.git("reset", "--quiet", "--hard", "HEAD~")
        for (commit, expected) in [
            (newer, "read newer"), (String(repeating: "1", count: 40), "does not have the commit"),
        ] {
            try remotes.clone.git("update-index", "--cacheinfo", "160000,\(commit),lib")
            try remotes.clone.git("commit", "-qm", "move")
            #expect(remotes.failure().contains(expected))
        }
    }

    @Test(arguments: ["submodule", "insteadOf", "environment"])
    func `come from where the user's configuration says`(_ way: String) throws {
        let remotes = try Remotes()
        let moved = remotes.root.path.string + "/moved"
        try FileManager.default.moveItem(atPath: remotes.lib.path.string, toPath: moved)
        #expect(remotes.failure().contains("git fetch from \(remotes.lib.path) failed"))
        var git = remotes.clone.program
        switch way {
        case "submodule": try remotes.clone.git("config", "submodule.the.Lib.url", moved)
        case "insteadOf": try remotes.clone.git("config", "url.\(moved).insteadOf", remotes.lib.path.string)
        default:
            git = GitProgram(environment: [
                "PATH=/usr/local/bin:/usr/bin:/bin", "GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=url.\(moved).insteadOf",
                "GIT_CONFIG_VALUE_0=\(remotes.lib.path)",
            ])
        }
        #expect(try remotes.text("lib/l", git: git) == "lib")
    }

    @Test func `get only the protocols that git allows submodules`() throws {
        let remotes = try Remotes()
        try remotes.clone.git("config", "protocol.file.allow", "user")
        #expect(remotes.failure().contains("protocol.file.allow"))
        let marker = remotes.root.path.string + "/ran"
        for (url, expected) in [("ext::touch \(marker)", "not allowed"), ("-u./x", "not a valid URL")] {
            try remotes.clone.git("config", "--", "submodule.the.Lib.url", url)
            #expect(remotes.failure().contains(expected))
        }
        #expect(!FileManager.default.fileExists(atPath: marker))
    }

    @Test func `give up on a silent remote, and let ssh ask nothing`() throws {
        let remotes = try Remotes()
        let ssh = remotes.root.path.string + "/ssh"
        try remotes.clone.git("config", "core.sshCommand", ssh)
        try remotes.clone.git("config", "submodule.the.Lib.url", "ssh://me:token@localhost/lib")
        try remotes.root.write("ssh", "#!/bin/sh\necho \"askpass $SSH_ASKPASS_REQUIRE\" >&2\nexit 1\n", mode: 0o755)
        #expect(remotes.failure().contains("ssh://localhost/lib failed: askpass force"))
        try remotes.root.write("ssh", "#!/bin/sh\nexec sleep 600\n", mode: 0o755)
        var git = remotes.clone.program
        git.fetchTimeout = .milliseconds(200)
        #expect(remotes.failure(git: git).contains("ssh://localhost/lib timed out"))
    }

    @Test func `are fetched by several builds at once`() async throws {
        let remotes = try Remotes()
        let repositories = try (0..<4).map { _ in try remotes.clone.repository() }
        let texts = try await withThrowingTaskGroup(of: String.self) { group in
            for repository in repositories { group.addTask { try Remotes.text("lib/sub/deep/d", in: repository) } }
            return try await group.reduce(into: []) { $0.append($1) }
        }
        #expect(texts == ["deep", "deep", "deep", "deep"] && remotes.cachedCount == 2)
    }

    @Test func `are not fetched for a look at history, which sees what was fetched`() throws {
        let remotes = try Remotes()
        let offline = try remotes.clone.repository().withoutFetching()
        #expect(throws: FileTreeError.self) { try Remotes.text("lib/l", in: offline) }
        #expect(remotes.cachedCount == 0)
        #expect(try remotes.text("lib/l") == Remotes.text("lib/l", in: offline))
    }

    @Test(
        arguments: [
            ("https://u:p@h/g/app.git", "../lib.git", "https://u:p@h/g/lib.git"),
            ("https://h/g/app/", "./x/", "https://h/g/app/x"),
            ("git@h:g/app.git", "../../o/lib", "git@h:o/lib"), ("git@h:app", "../lib", "git@h:lib"),
            ("file:///srv/app", "../lib", "file:///srv/lib"), ("/srv/a:b/app", ".././../lib", "/srv/lib"),
            ("ssh://h:22/app", "../lib", "ssh://h:22/lib"), ("https://h/app", "../../other/lib", nil),
        ] as [(String, String, String?)])
    func `resolve relative URLs`(base: String, relative: String, expected: String?) {
        #expect((try? RemoteURL(relative).resolved(against: RemoteURL(base)))?.text == expected)
    }
}
