// The excludes that nested git mappings and imports add to each other.
import Projects
import TestSupport
import Testing

@Suite struct `Automatic excludes` {
    /// Each item is the rest of an import, after its `to`.
    private func imports(_ items: [String]) -> String {
        "import:\n" + items.map { "- {from: lib, add: /x, after: setup, to: \($0)}\n" }.joined()
    }

    @Test(arguments: [
        (["/app", "/app/vendor", "/application"], [["vendor"], [], []]),
        (["/app/a/b", "/app", "/app/a"], [[], ["a/b"], ["b"]]),
        (["/app", "/app/a", "/app/a/b"], [["a", "a/b"], ["b"], []]),
        (["/app, excludePaths: [z, a/b]", "/app/a", "/app/c"], [["z", "a/b", "c"], [], []]),
        (["/app", "/app, includePaths: [b, 'a/*']"], [["b", "a/*"], []]),
        (["/app, includePaths: a", "/app, includePaths: b"], [["b"], ["a"]]),
        (["/app, includePaths: a/b", "/app/a"], [[], []]),
        (["/", "/, includePaths: bin/sh", "/etc"], [["bin/sh", "etc"], ["etc"], []]),
        (["/app", "/app/a, includePaths: ."], [["a"], []]),
        (["/app", "/app, includePaths: [a, a]"], [["a"], []]),
    ])
    func `are appended in the order of the inner mappings`(targets: [String], expected: [[String]]) throws {
        #expect(try readStapel(imports(targets)).imports.map(\.files.excludePaths) == expected)
    }

    @Test func `take local mappings first, then remote ones, then imports`() throws {
        let git = "git: [{url: u, to: /app/remote}, {to: /app}, {to: /app/local}]\n"
        #expect(
            try readStapel(imports(["/app/import"]) + git).git[0].files.excludePaths == ["local", "remote", "import"])
    }

    @Test(arguments: [["/", "/"], ["/app", "/app"], ["/app/a", "/app, includePaths: a"]])
    func `can't separate a git mapping from an equal target`(targets: [String]) {
        let image = meta + "image: a\nfrom: lib\ngit:\n- {to: \(targets[0])}\n"
        for version in [WerfVersion.two, .three] {
            for (other, line) in [("- {to: \(targets[1])}", 8), (imports([targets[1]]), 9)] {
                let problem = problem(image + other + "\n---\nimage: lib\nfrom: scratch") { $0.werfVersion = version }
                #expect(problem.hasPrefix("werf.yaml:\(line): /"))
                #expect(problem.contains("git mapping or import on line 7."))
            }
        }
    }

    @Test(arguments: [["/", "/"], ["/app", "/app"], ["/app/a", "/app, includePaths: a"]])
    func `separate no imports of an image in which two have one target`(targets: [String]) throws {
        let image = try readStapel(imports(targets + ["/app/a/b"]))
        #expect(image.imports.map(\.files.excludePaths) == [[], [], []])
    }

    @Test func `separate merged imports from git mappings`() throws {
        let image = try readStapel(imports(["/app/a", "/app/a"]) + "git: [{to: /app}, {to: /app/a/b}]")
        #expect(image.imports.map(\.files.excludePaths) == [["b"], ["b"]])
        #expect(image.git.map(\.files.excludePaths) == [["a/b"], []])
    }

    @Test(.tags(.slow)) func `of 400 imports to the root name all the others`() throws {
        let image = try readStapel(imports((0..<400).map { "/, includePaths: bin/\($0)" }))
        #expect(image.imports[7].files.excludePaths == (0..<400).filter { $0 != 7 }.map { "bin/\($0)" })
    }

    @Test(.tags(.slow)) func `are limited`() {
        // Paths that the outer imports exclude already, so that the test allocates little.
        let globs = Array(repeating: "a", count: 50_000).joined(separator: ",")
        let outer = (0..<41).map { "/, includePaths: b\($0), excludePaths: x/a" }
        let image = "image: a\nfrom: lib\n" + imports(outer + ["/x, includePaths: [\(globs)]"])
        let problem = problem(meta + image + "---\nimage: lib\ndockerfile: D\n")
        #expect(problem.contains("more than 2000000 comparisons. If that is intended, raise --config-limit-factor"))
    }
}
