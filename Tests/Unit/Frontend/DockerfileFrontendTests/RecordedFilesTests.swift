// The files in an input record: named by tree ids, and yet exactly those that an instruction reads.
import Digests
import Stages
import TestSupport
import Testing

@testable import BuildInputs
@testable import DockerfileFrontend

private func hash(_ patterns: [String], in context: ImageContext) throws -> BlobDigest {
    var hasher = InputHasher("test")
    try context.addFiles(patterns, to: &hasher)
    return hasher.finish()
}

@Suite(.tags(.io)) struct `The files of an input record` {
    /// The content name lists every selected file, and is itself tested against the copier.
    @Test(.tags(.slow)) func `change exactly when the content name does`() {
        var changes = 0
        let seeds = Seeds.first(30)
        Seeds.check(seeds) { seed in
            do { return try violation(seed, &changes) } catch { return "\(error)" }
        }
        #expect(seeds.count < 10 || changes > seeds.count, "too few edits changed a name")
    }

    private func violation(_ seed: UInt64, _ changes: inout Int) throws -> String? {
        var random = RandomContext(numbers: SeededNumbers(seed: seed))
        var state = random.state()
        let sources = (0..<8).flatMap { _ in random.sources(in: state) } + [".", "a", "b", "a/a", "a/b", "b/a"]
        let project = try ContextProject()
        var known: [String: (name: String, hash: BlobDigest, state: ContextState)] = [:]
        for _ in 0..<8 {
            let context = try project.context(state)
            for source in sources {
                let (name, hash) = (try context.contentName(patterns: [source]), try hash([source], in: context))
                defer { known[source] = (name, hash, state) }
                guard let before = known[source] else { continue }
                let place = "\(source) from \(before.state) to \(state)"
                if before.name != name {
                    changes += 1
                    if before.hash == hash { return "the same hash for other files: \(place)" }
                } else if before.hash != hash, before.state.added == state.added {
                    return "another hash for the same files: \(place)"
                }
            }
            state = random.edited(state)
        }
        return nil
    }

    @Test func `are the same with ignored files as without them, wherever the context is`() throws {
        let plain = ContextState(entries: ["src/a": .file("a"), "src/lib/b": .link("a"), "src/lib.c": .file("c")])
        var more = ContextState(entries: plain.entries, ignored: ["**/*.md", "src/lib/cache"])
        for path in ["README.md", "src/lib/x.md", "src/lib/cache/y", "docs/z.md"] { more.entries[path] = .file(path) }
        let (one, two) = (try ContextProject(), try ContextProject(context: "elsewhere"))
        let (first, second) = (try one.context(plain, isDev: false), try two.context(more))
        for source in [".", "src", "src/lib", "src/*", "docs"] {
            #expect(try hash([source], in: first) == hash([source], in: second), "\(source)")
        }
    }

    @Test func `change with what a checkout does to them, and not with attributes of other files`() throws {
        let project = try ContextProject()
        func hashes(_ attributes: String) throws -> [BlobDigest] {
            let entries: [String: ContextState.Entry] = [
                ".gitattributes": .file(attributes), "bin/run.bat": .file("$Id$\n"), "src/a": .file("a\n"),
            ]
            let context = try project.context(ContextState(entries: entries))
            return try ["bin", "bin/run.bat", "bin/*", "src"].map { try hash([$0], in: context) }
        }
        let all = try ["", "*.bat eol=crlf\n", "*.bat ident\n"].map(hashes)
        #expect((0..<4).map { source in Set(all.map { $0[source] }).count } == [3, 3, 3, 1])
        #expect(try hashes("*.png ident\n") == all[0])
    }

    /// A change here needs a new `InputRecord.version`.
    @Test func `have the values of version 1`() throws {
        let state = ContextState(entries: ["src/a": .file("a", isExecutable: true), "src/b": .link("a")])
        let project = try ContextProject()
        #expect(
            try hash(["src", "src/*", "none"], in: project.context(state)).hex
                == "eece31a7cdf90b26fdc31d5db136ab9ab5a8dd6a1c1b4f131e4cc46f17dd6c19")
    }
}
