// What git mappings keep between builds gives the answers of a build that keeps nothing.
import FileTrees
import Foundation
import GitMappings
import Stages
import StapelStages
import SystemPackage
import TestSupport
import Testing

@Suite(.tags(.io)) struct `Stored results of git mappings` {
    private func results(_ fixture: GitFixture) -> StoredTexts {
        StoredTexts(path: FilePath(fixture.url.path + "/.git/results"))
    }

    @Test func `have the checksums of each commit, mapping and pattern`() async throws {
        let fixture = try GitFixture(committing: [
            "a/src/x.txt": "x\n", "a/src/y": "y\n", "b/src/x.txt": "x\n", "b/src/y": "y\n",
        ])
        let mappings = [
            mapping(), mapping("/a/src"), mapping("/b/src"), mapping("/a/src", include: ["y"]),
            mapping("/a/src", exclude: ["y"]),
        ]
        let edits = [
            ("other", ""), ("a/src/y", "2"), ("a/.gitattributes", "*.txt eol=crlf\n"), ("a/.gitattributes", ""),
            (".gitattributes", "*.txt eol=crlf\n"),
        ]
        for (path, text) in edits {
            try fixture.write(path, text)
            try fixture.commit()
            let plain = try fixture.sources()
            for _ in 0..<2 {
                let stored = try fixture.sources(results: results(fixture))
                for mapping in mappings {
                    for patterns in [["**/*"], ["**/*.txt", "nothing"]] {
                        let expected = try await plain.open(mapping).checksum(ofDependencies: patterns)
                        #expect(try await stored.open(mapping).checksum(ofDependencies: patterns) == expected)
                    }
                }
            }
        }
    }

    @Test func `answer for ancestors and siblings without reading the history again`() async throws {
        let fixture = try GitFixture(committing: ["a": "a"])
        let root = try fixture.head.id
        try fixture.write("b", "b")
        try fixture.commit()
        let sibling = try fixture.head
        try fixture.git("checkout", "-q", "-b", "other", root)
        try fixture.write("c", "c")
        try fixture.commit()
        let log = fixture.url.path + "/.git/log"
        let git = try fixture.loggingGit(to: log)
        for _ in 0..<2 {
            let sources = try fixture.sources(git: git, results: results(fixture))
            #expect(try await sources.isAncestor(root, of: fixture.head))
            #expect(try await !sources.isAncestor(sibling.id, of: fixture.head))
        }
        let commands = try String(contentsOfFile: log, encoding: .utf8).split(separator: "\n")
        #expect(commands.count { $0.contains("rev-list") } == 1)
        try fixture.git("merge", "-q", "--no-edit", sibling.id)
        #expect(try await fixture.sources(results: results(fixture)).isAncestor(sibling.id, of: fixture.head))
    }
}
