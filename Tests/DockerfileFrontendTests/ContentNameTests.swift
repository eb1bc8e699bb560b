// The name of what an instruction reads changes whenever the copier's result does, and is the same on every host.
import Glibc
import Linux
import Stages
import SystemPackage
import TestSupport
import Testing

@testable import BuildInputs
@testable import DockerfileFrontend

@Suite(.tags(.io), .enabled(if: geteuid() == 0, "needs root")) struct `The content name of sources` {
    @Test(.tags(.slow)) func `differs whenever the copied files differ`() {
        var differences = 0
        let seeds = Seeds.first(30)
        Seeds.check(seeds) { seed in
            do { return try violation(seed, &differences) } catch { return "\(error)" }
        }
        #expect(seeds.count < 10 || differences > seeds.count, "too few edits changed a result")
    }

    /// Follows one context through single edits. The expected results come from the whole context.
    private func violation(_ seed: UInt64, _ differences: inout Int) throws -> String? {
        var random = RandomContext(numbers: SeededNumbers(seed: seed))
        var state = random.state()
        let sources = (0..<8).map { _ in random.sources(in: state) }
        let excludes = random.ignorePatterns()
        let project = try ContextProject()
        let (whole, part) = (project.scratch.path + "/whole", project.scratch.path + "/part")
        func results(_ patterns: [String], _ directory: String) throws -> [[String]] {
            try Use.allCases.map { try $0.outcome(patterns, of: directory, in: project.scratch.path) }
                + [Use.copy.outcome(patterns, of: directory, in: project.scratch.path, excludes: excludes)]
        }
        var known: [[String]: (name: String, results: [[String]])] = [:]
        var context = try project.context(state)
        for step in 0..<6 {
            if step > 0 {
                state = random.edited(state)
                context = try project.context(state)
            }
            try state.visible().write(into: whole)
            for patterns in sources {
                let (name, expected) = (try context.contentName(patterns: patterns), try results(patterns, whole))
                let place = "\(patterns) in \(state)"
                if let before = known[patterns], before.results != expected {
                    differences += 1
                    if before.name == name { return "the same name for \(before.results) and \(expected): \(place)" }
                }
                known[patterns] = (name, expected)
                let selected = try SelectedFiles(patterns, of: context.context)
                try selected.write(into: FilePath(part))
                defer { try? Kernel.removeTree(FileName(part)) }
                if try results(patterns, part) != expected { return "the selected files are not enough: \(place)" }
                let entries = try selected.shipped().files.map(\.entry)
                if ShippedContext(key: .sources(patterns), entries: entries, folders: []).name != name {
                    return "a node would compute another name: \(place)"
                }
            }
        }
        let other = try ContextProject(context: "other")
        defer { withExtendedLifetime(other) {} }
        let elsewhere = try other.context(state, isDev: false)
        return try sources.first { try elsewhere.contentName(patterns: $0) != known[$0]?.name }
            .map { "another name in another project: \($0) in \(state)" }
    }

    @Test func `stays when a file changes that the sources do not take`() throws {
        let project = try ContextProject()
        let names = try ["1", "2"].map { text in
            let state = ContextState(entries: ["a.json": .file("a"), "src/b.json": .file(text), "z": .file(text)])
            return try ["*.json", "[ab].json"].map { try project.context(state).contentName(patterns: [$0]) }
        }
        #expect(names[0] == names[1])
    }

    @Test func `is cached by the tree id, and then reads no object`() throws {
        let project = try ContextProject()
        let state = ContextState(entries: ["a": .link("b"), "b": .file("b")])
        let name = try project.context(state, isDev: false).contentName(patterns: ["a"])
        let (cached, uncached) = (try project.context(), try project.context())
        // The link's target cannot be read without them.
        try Kernel.removeTree(try FileName(project.workTree + "/.git/objects"))
        #expect(try cached.contentName(patterns: ["a"]) == name)
        #expect(throws: (any Error).self) { try uncached.contentName(patterns: ["a", "b"]) }
    }

    @Test func `follows attributes above the context, and filters that are configured later`() throws {
        let project = try ContextProject()
        func name() throws -> String { try project.context().contentName(patterns: ["a"]) }
        let plain = try project.context(ContextState(entries: ["a": .file("a")]), isDev: false).contentName(patterns: [
            "a"
        ])
        try Kernel.writeFile(try FileName(project.workTree + "/.gitattributes"), Array("a filter=up".utf8), mode: 0o644)
        try project.commit()
        #expect(try name() == plain)
        try project.git("config", "filter.up.smudge", "tr a A")
        #expect(try name() != plain)
    }

    @Test func `holds the files of a submodule, and needs only the submodules that it reads`() throws {
        let (project, inner) = (try ContextProject(), try ContextProject())
        _ = try inner.context(ContextState(entries: ["x": .file("1")]), isDev: false)
        _ = try project.context(ContextState(entries: ["a": .file("a")]), isDev: false)
        try project.git("-c", "protocol.file.allow=always", "submodule", "-q", "add", inner.workTree, "app/sub")
        try project.commit()
        let before = try project.context().contentName(patterns: ["sub/*/x"])
        try ContextState(entries: ["x": .file("2")]).write(into: project.workTree + "/app/sub/app")
        try project.git("-C", "app/sub", "commit", "-qam", "edit")
        try project.commit()
        #expect(try project.context().contentName(patterns: ["sub/*/x"]) != before)
        try project.git("submodule", "-q", "deinit", "--force", "app/sub")
        try project.git("config", "protocol.file.allow", "never")
        _ = try project.context().contentName(patterns: ["a"])
        _ = try project.context(ignored: ["sub"]).contentName(patterns: [".", "sub/*/x"])
        #expect(throws: (any Error).self) { try project.context().contentName(patterns: ["sub"]) }
    }
}
