// The checksum of sources that are read straight from the tree, against the one from the list of the whole context.
import TestSupport
import Testing

@testable import BuildInputs
@testable import DockerfileFrontend

@Suite(.tags(.io)) struct `The checksum of literal sources` {
    private static let sources = [
        ["."], ["/"], ["a"], ["b/"], ["./ab"], ["a/a"], ["a/b"], ["b/a"], ["/b/../a"], ["b", "a", "b"], ["a", "."],
    ]

    @Test func `is that of the listed context, in random ones`() {
        var answers = 0
        let seeds = Seeds.first(4)
        Seeds.check(seeds) { seed in
            do { return try violation(seed, &answers) } catch { return "\(error)" }
        }
        #expect(seeds.count < 4 || answers > 0, "no source was literal")
    }

    private func violation(_ seed: UInt64, _ answers: inout Int) throws -> String? {
        var random = RandomContext(numbers: SeededNumbers(seed: seed))
        let project = try ContextProject()
        for _ in 0..<5 {
            let state = random.state()
            let files = try project.context(state).stagedFiles
            for globs in Self.sources {
                let listed = try? files.checksum(for: globs) { try $0.sources(globs: globs) }
                guard let literal = try files.literalChecksum(globs: globs) else { continue }
                answers += 1
                if literal != listed { return "\(globs) of \(state)" }
            }
        }
        return nil
    }

    @Test(arguments: [[], ["**/*.md", "src/lib"], ["src", "!src/lib/b"]])
    func `is that of the listed context, where git's order is not that of names`(ignored: [String]) throws {
        let paths = ["src/lib/b", "src/lib.c", "src/lib0", "src/lib-x/y.md", "src.md", "top"]
        let entries = Dictionary(uniqueKeysWithValues: paths.map { ($0, ContextState.Entry.file($0)) })
        let project = try ContextProject()
        let files = try project.context(ContextState(entries: entries, ignored: ignored)).stagedFiles
        for globs in [["."], ["top"], ["top", "."]] + (ignored.contains("src") ? [] : [["src"], ["src/lib.c"]]) {
            let listed = try files.checksum(for: globs) { try $0.sources(globs: globs) }
            #expect(try files.literalChecksum(globs: globs) == listed, "\(globs)")
        }
    }

    @Test func `is not given where a checkout changes files`() throws {
        let project = try ContextProject()
        var state = ContextState(entries: ["a": .file("one\n")])
        let plain = try project.context(state).stagedChecksum(globs: ["a"])
        state.entries[".gitattributes"] = .file("a text eol=crlf\n")
        #expect(try project.context(state).stagedChecksum(globs: ["a"]) != plain)
    }
}
