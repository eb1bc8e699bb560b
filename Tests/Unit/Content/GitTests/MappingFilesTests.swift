// What a git mapping selects, and what its patches write and remove.
import Digests
import Foundation
import GitMappings
import Projects
import Stages
import StapelStages
import SystemPackage
import TestSupport
import Testing

@Suite(.tags(.io)) struct `Files of git mappings` {
    private let files = ["src/a": "a", "src/b.md": "b", "src/lib/c": "c", "src/lib/d.md": "d", "top": "t"]

    @Test func `includes and excludes are relative to add`() async throws {
        let fixture = try GitFixture(committing: files)
        let sources = try fixture.sources()
        #expect(try await sources.archive(mapping("/src", exclude: ["**/*.md"])) == ["/app/a": "a", "/app/lib/c": "c"])
        #expect(
            try await sources.archive(mapping(to: "/", include: ["src/lib"], exclude: ["src/lib/c"])) == [
                "/src/lib/d.md": "d"
            ])
        #expect(try await sources.archive(mapping("/src/a", to: "/etc/other")) == ["/etc/other": "a"])
    }

    @Test func `a mapping that can't be written is an error with its line`() async throws {
        let fixture = try GitFixture(committing: files)
        try fixture.link("link", to: "src")
        try fixture.commit()
        let sources = try fixture.sources()
        for (mapping, problem) in [
            (mapping("/none"), "`add: /none` matches no files"), (mapping("/link/lib"), "follows no symlink"),
            (mapping("/src", include: ["*.go"]), "Check includePaths"), (mapping("/top", to: "/"), "is a file"),
        ] {
            let message = await failure { try await sources.open(mapping) }
            #expect(message.hasPrefix("werf.yaml:7: ") && message.contains(problem))
        }
    }

    @Test func `only uncommitted changes in mapped files are errors`() async throws {
        let fixture = try GitFixture(committing: files)
        try fixture.write("src/lib/new", "x")
        let sources = try fixture.sources()
        #expect(await failure { try await sources.open(mapping("/src")) }.contains("\"src/lib/new\" must be committed"))
        #expect(try await sources.archive(mapping("/src", exclude: ["lib"])).count == 2)
    }

    @Test func `dependencies give werf's checksum, and a hash that also sees names and modes`() async throws {
        let fixture = try GitFixture(committing: files)
        func checksum(_ patterns: String...) async throws -> DependencyChecksum {
            try await fixture.sources().open(mapping("/src", exclude: ["b.md"])).checksum(ofDependencies: patterns)
        }
        func sha256(_ text: String) -> String { BlobDigest(of: Array(text.utf8)).hex }
        let ids = try ["src/a", "src/lib"].map { try fixture.git("rev-parse", "HEAD:\($0)") }
        let both = try await checksum("a", "b.md", "lib")
        #expect(both.werf == sha256(ids.map(sha256).joined()) && both.unmatched == ["b.md"])
        #expect(try await checksum("none").werf == sha256(""))
        var seen = [try await checksum("a*")]
        for change in [
            { try fixture.write("src/a", "a", mode: 0o755) }, { _ = try fixture.git("mv", "src/a", "src/a2") },
        ] {
            try change()
            try fixture.commit()
            seen.append(try await checksum("a*"))
        }
        #expect(Set(seen.map(\.werf)).count == 1 && Set(seen.map(\.exact)).count == 3)
    }

    @Test func `add changes between a file and a directory`() async throws {
        let fixture = try GitFixture(committing: ["conf": "file"])
        let asFile = try fixture.head
        try fixture.remove("conf")
        try fixture.write("conf/a", "inner")
        try fixture.commit()
        let asDirectory = try fixture.head
        var sources = try fixture.sources()
        var patch = try #require(try await sources.open(mapping("/conf", to: "/etc/x")).patch(since: asFile))
        #expect(try patch.files.removedPaths == ["/etc/x"] && sources.written(patch.files) == ["/etc/x/a": "inner"])
        try fixture.git("revert", "--no-edit", "HEAD")
        sources = try fixture.sources()
        patch = try #require(try await sources.open(mapping("/conf", to: "/etc/x")).patch(since: asDirectory))
        #expect(try patch.files.removedPaths == ["/etc/x/a"] && sources.written(patch.files) == ["/etc/x": "file"])
    }

    @Test(arguments: ["-text", "binary", "-crlf", "text=auto"])
    func `a file whose line ends stop being converted is written again`(attribute: String) async throws {
        let fixture = try GitFixture(committing: ["src/a.txt": "a\0\n"])
        try fixture.write(".gitattributes", "*.txt eol=crlf\n")
        try fixture.commit()
        let converted = try fixture.head
        try fixture.write(".gitattributes", "*.txt eol=crlf\na.txt \(attribute)\n")
        try fixture.commit()
        let sources = try fixture.sources()
        let patch = try #require(try await sources.open(mapping("/src")).patch(since: converted))
        #expect(try sources.written(patch.files) == ["/app/a.txt": "a\0\n"])
    }

    @Test func `a file whose checkout filter changed is written again`() async throws {
        let fixture = try GitFixture(committing: ["src/a.txt": "a\n", "src/b": "b\n"])
        let plain = try fixture.head
        try fixture.write(".gitattributes", "*.txt eol=crlf\n")
        try fixture.commit()
        var sources = try fixture.sources()
        var patch = try #require(try await sources.open(mapping("/src")).patch(since: plain))
        #expect(try sources.written(patch.files) == ["/app/a.txt": "a\r\n"])
        #expect(try await sources.text(mapping("/src"), since: plain) == "")
        let converted = try fixture.head
        try fixture.write("src/.gitattributes", "a.txt eol=lf\n")
        try fixture.commit()
        let overridden = try await fixture.sources().open(mapping("/src")).patch(since: converted)
        #expect(overridden?.paths == ["src/.gitattributes", "src/a.txt"])
        for path in [".gitattributes", "src/.gitattributes"] { try fixture.remove(path) }
        try fixture.commit()
        sources = try fixture.sources()
        patch = try #require(try await sources.open(mapping("/src")).patch(since: converted))
        #expect(try sources.written(patch.files) == ["/app/a.txt": "a\n"])
        #expect(try await sources.open(mapping("/src")).patch(since: plain) == nil)
    }

    @Test func `a submodule's changes are those of its files`() async throws {
        let lib = try GitFixture(committing: ["kept": "k", "changed": "1\n", "gone": "g\n"])
        let fixture = try GitFixture(committing: ["lib.go": "1\n"])
        try fixture.git("config", "protocol.file.allow", "always")
        let without = try fixture.head
        try fixture.git("submodule", "--quiet", "add", lib.path.string, "lib")
        try fixture.commit()
        let first = try fixture.head
        try lib.write("changed", "2\n")
        try lib.remove("gone")
        try lib.commit()
        try fixture.git("-C", "lib", "pull", "-q")
        try fixture.write("lib.go", "2\n")
        try fixture.commit()
        let sources = try fixture.sources()
        let patch = try #require(try await sources.open(mapping()).patch(since: first))
        #expect(try sources.written(patch.files) == ["/app/lib/changed": "2\n", "/app/lib.go": "2\n"])
        #expect(patch.files.removedPaths == ["/app/lib/gone"])
        for earlier in [without, first] {
            let expected = try fixture.git(
                "-c", "core.abbrev=7", "diff", "--full-index", "--submodule=diff", earlier.id, "HEAD")
            #expect(try await sources.text(mapping(), since: earlier) == shortened(expected))
        }
        let second = try fixture.head
        try fixture.git("rm", "-q", "lib")
        try fixture.commit()
        let removal = try await fixture.sources().open(mapping(exclude: [".gitmodules"])).patch(since: second)
        #expect(removal?.files.removedPaths == ["/app/lib/changed", "/app/lib/kept"])
    }

    @Test func `a submodule's earlier commit is fetched, and its loss makes that commit unreadable`() async throws {
        let lib = try GitFixture(committing: ["l": "1\n"])
        let fixture = try GitFixture(committing: ["a": "a"])
        try fixture.git("config", "protocol.file.allow", "always")
        try fixture.git("submodule", "--quiet", "add", lib.path.string, "lib")
        try fixture.commit()
        let earlier = try fixture.head
        try lib.write("l", "2\n")
        try lib.commit()
        try fixture.remove("lib")
        try fixture.git("clone", "--quiet", "--depth=1", "file://\(lib.path)", "lib")
        try fixture.commit()
        #expect(try await fixture.sources().text(mapping("/lib"), since: earlier).hasSuffix("-1\n+2\n"))
        try fixture.remove(".git/weft")
        try lib.remove(".git")
        let error = await #expect(throws: UnreadableCommit.self) {
            try await fixture.sources().text(mapping("/lib"), since: earlier)
        }
        #expect(error?.description.contains(earlier.id) == true)
    }

    @Test func `a remote mapping has the remote's files and history`() async throws {
        let remote = try GitFixture(committing: ["r": "1"])
        let first = try remote.head
        try remote.write("r", "2")
        try remote.commit()
        let fixture = try GitFixture(committing: ["a": "a"])
        var mapping = mapping()
        mapping.remote = GitRemote(url: remote.path.string, name: "group/remote", revision: .branch("main"))
        let sources = try fixture.sources()
        let opened = try await sources.open(mapping)
        #expect(try opened.commit == remote.head)
        #expect(try await sources.isAncestor(AncestryQuestion(commit: first.id, head: opened.commit.id)))
        #expect(try sources.written(#require(try await opened.patch(since: first)).files) == ["/app/r": "2"])
        #expect(try await sources.text(mapping, since: first).hasPrefix("diff --git a/r b/r\n"))
    }

    @Test(arguments: 0..<UInt64(3)) func `a patch turns any earlier archive into the present one`(seed: UInt64)
        async throws
    {
        var random = SeededNumbers(seed: seed)
        let fixture = try GitFixture(committing: ["a/keep": "k"])
        let mappings = [mapping(), mapping("/a"), mapping(include: ["a/keep", "**/b"], exclude: ["b/*/b"])]
        var history: [(commit: MappingCommit, archives: [[String: String]])] = []
        for round in 0..<6 {
            for _ in 0..<6 {
                let parts = (0...Int.random(in: 0..<3, using: &random)).map { _ in
                    ["a", "b", "b.c"][Int.random(in: 0..<3, using: &random)]
                }
                let path = parts.joined(separator: "/")
                guard path != "a" else { continue }
                for count in 1...parts.count {
                    let above = parts.prefix(count).joined(separator: "/")
                    let kind = try? FileManager.default.attributesOfItem(atPath: "\(fixture.url.path)/\(above)")[.type]
                    if above == path || kind as? FileAttributeType != .typeDirectory { try? fixture.remove(above) }
                }
                let action = Int.random(in: 0..<4, using: &random)
                try fixture.write(path, "\(round % 3)", mode: action == 0 ? 0o755 : 0o644)
                if action >= 2 { try fixture.remove(path) }
                if action == 3 { try fixture.link(path, to: "nowhere\(round % 2)") }
            }
            try fixture.write("round", "\(round)")
            try fixture.commit()
            let sources = try fixture.sources()
            var archives: [[String: String]] = []
            for (number, mapping) in mappings.enumerated() {
                archives.append(try await sources.archive(mapping))
                for (commit, earlier) in history {
                    var image = earlier[number]
                    if let patch = try await sources.open(mapping).patch(since: commit) {
                        for path in patch.files.removedPaths { #expect(image.removeValue(forKey: path) != nil) }
                        image.merge(try sources.written(patch.files)) { $1 }
                    }
                    #expect(image == archives[number])
                }
            }
            for (commit, _) in history.suffix(2) {
                let expected = try fixture.git("diff", "--full-index", "--no-renames", commit.id, "HEAD")
                #expect(try await sources.text(mapping(), since: commit) == shortened(expected))
            }
            history.append((try fixture.head, archives))
        }
    }
}

/// Git's own diff of a whole repository as werf hashes it: ids have at most 8 digits, and `Submodule` lines are dropped.
func shortened(_ diff: String) -> String {
    diff.split(separator: "\n", omittingEmptySubsequences: false).filter { !$0.hasPrefix("Submodule ") }.map { line in
        (line.hasPrefix("index ") ? String(line.replacing(/([0-9a-f]{8})[0-9a-f]{32}/) { $0.1 }) : String(line)) + "\n"
    }.joined()
}
