// The text of a patch as werf hashes it, its size, and how many processes they take.
import Digests
import Foundation
import GitMappings
import Stages
import StapelStages
import TestSupport
import Testing

@Suite(.tags(.io)) struct `Patch text of git mappings` {
    @Test(arguments: [false, true]) func `is werf's, whatever git's configuration says`(isConfigured: Bool) async throws
    {
        let fixture = try GitFixture(committing: [
            "src/a.txt": "one\n", "src/b c.txt": "x\n", "src/bin": "\0a", "src/empty": "", "src/run.sh": "true\n",
            "top": "1",
        ])
        let earlier = try fixture.head
        for (path, text) in ["src/a.txt": "two\n", "src/b c.txt": "y\n", "src/bin": "\0b", "top": "2"] {
            try fixture.write(path, text)
        }
        try fixture.remove("src/empty")
        try fixture.write("src/run.sh", "true\n", mode: 0o755)
        if isConfigured { try fixture.write(".gitattributes", "*.txt -diff\n") }
        try fixture.commit()
        if isConfigured {
            let settings = [
                "diff.noprefix": "true", "diff.external": "false", "color.ui": "always", "diff.orderFile": "none",
                "core.bigFileThreshold": "1",
            ]
            for (key, value) in settings { try fixture.git("config", key, value) }
        }
        let text = try await fixture.sources().text(mapping("/src"), since: earlier)
        #expect(
            text.hasPrefix("diff --git a/a.txt b/a.txt\nindex 5626abf0..f719efd4 100644\n") && text.utf8.count == 451)
        #expect(
            BlobDigest(of: Array(text.utf8)).hex == "efa3d3889b7891a745fca4d4aaffb935d13c226b87c5c68830a5ccc5744a87e9")
    }

    @Test func `names a single file as to does, and quotes as werf does`() async throws {
        let fixture = try GitFixture(committing: ["src/a": "1\n", "src/q\"\u{1}": "1\n"])
        let earlier = try fixture.head
        for path in ["src/a", "src/q\"\u{1}"] { try fixture.write(path, "2\n") }
        try fixture.commit()
        let sources = try fixture.sources()
        let (index, hunk) = ("index d00491fd..0cfbf088 100644\n", "@@ -1 +1 @@\n-1\n+2\n")
        #expect(
            try await sources.text(mapping("/src/a", to: "/etc/b"), since: earlier)
                == "diff --git a/b b/b\n\(index)--- a/b\n+++ b/b\n\(hunk)")
        let quoted = try await sources.text(mapping("/src", exclude: ["a"]), since: earlier)
        #expect(quoted.hasPrefix(#"diff --git "a/q\"\x01" "b/q\"\x01""# + "\n" + index) && quoted.hasSuffix(hunk))
    }

    @Test func `its size counts whole files and binary data`() async throws {
        let lines = (0..<5_000).map { "line \($0)\n" }.joined()
        let fixture = try GitFixture(committing: ["text": lines, "binary": "\0"])
        let earlier = try fixture.head
        try fixture.write("text", lines + "more\n")
        try fixture.write("binary", "\0" + lines)
        try fixture.commit()
        let diff = try fixture.git("diff", "--full-index", "--binary", "--unified=999999999", earlier.id, "HEAD")
        #expect(try await fixture.sources().open(mapping()).fullPatchSize(since: earlier) == shortened(diff).utf8.count)
    }

    @Test func `covers more files than a command line takes`() async throws {
        let fixture = try GitFixture(committing: ["src/a": "a"])
        let earlier = try fixture.head
        for number in 0..<250 { try fixture.write("src/many/\(number)", "\(number)\n") }
        try fixture.commit()
        let text = try await fixture.sources().text(mapping("/src", exclude: ["many/7"]), since: earlier)
        #expect(text.split(separator: "\n").count { $0.hasPrefix("diff --git a/many/") } == 249)
    }

    @Test func `takes no process for each mapping`() async throws {
        let names = (0..<40).map { "images/\($0)" }
        let fixture = try GitFixture(committing: Dictionary(uniqueKeysWithValues: names.map { ("\($0)/f", "old\n") }))
        let earlier = try fixture.head
        for name in names.dropFirst(10) { try fixture.write("\(name)/f", "\(name)\n") }
        try fixture.commit()
        let log = fixture.url.path + "/.git/log"
        let sources = try fixture.sources(git: fixture.loggingGit(to: log))
        for (number, name) in names.enumerated() {
            let opened = try await sources.open(mapping("/\(name)"))
            #expect(try await sources.isAncestor(AncestryQuestion(commit: earlier.id, head: opened.commit.id)))
            #expect(try await (opened.fullPatchSize(since: earlier) > 0) == (number >= 10))
            #expect(
                try await sources.text(mapping("/\(name)"), since: earlier).hasSuffix("+\(name)\n") == (number >= 10))
        }
        let commands = try String(contentsOfFile: log, encoding: .utf8).split(separator: "\n")
        #expect(commands.count { $0.contains(" diff-tree ") } == 4 && commands.count { $0.contains(" rev-list ") } == 1)
        #expect(commands.count <= 12, "\(commands)")
    }
}
