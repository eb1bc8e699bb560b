// werf-includes.yaml, its lock file, and which file or template counts where there are several.
import Projects
import Stages
import Synchronization
import Testing

private struct MemoryInclude: IncludedFiles {
    let source = "common.git"
    let files: MemoryFiles

    var paths: [String] { files.contents.keys.sorted() }
    func contains(_ path: String) -> Bool { files.contents[path] != nil }
    func read(_ path: String) throws -> [UInt8]? { try files.read(path) }
    func glob(_ pattern: String) -> [String] { files.glob(pattern) }
}

private func includes(_ text: String) throws(ConfigError) -> [Include] {
    try Include.all(in: MemoryFiles([Include.configPath: text]), options: ProjectOptions(hostPlatform: host))
}

private let whole = "0123456789abcdef0123456789abcdef01234567"

@Suite struct `The includes file` {
    @Test func `gives each include with its line`() throws {
        let found = try includes(
            """
            includes:
            - {git: a, tag: 1.10, add: /x/../y/, to: /, branch: ""}
            - git: b
              commit: 0123456
              add: /
              to: /sub
              excludePaths: ["*.md"]
              basicAuth: {username: u, password: {env: TOKEN}}
            """)
        #expect(found.map(\.remote.revision) == [.tag("1.10"), .commit("0123456")])
        #expect(found.map(\.files.add) == ["/y", "/"] && found.map(\.location.line) == [2, 3])
        #expect(found[1].files.excludePaths == ["*.md"])
        #expect(found[1].remote.basicAuth?.password.source == .environment("TOKEN"))
    }

    @Test(arguments: ["", "# nothing", "includes:", "includes: []"]) func `may be empty`(_ text: String) throws {
        #expect(try includes(text).isEmpty)
    }

    @Test(arguments: [
        ("git: x", "exactly one of `branch`"), ("{branch: m, add: /, to: /}", "needs `git`"),
        ("{git: x, branch: m, tag: t, add: /, to: /}", "Keep one"), ("{git: x, branch: m, to: /}", "needs `add`"),
        ("{git: x, branch: m, add: /, to: sub}", "`to` must begin with a slash"), ("x", "must be a mapping"),
        ("{git: x, branch: m, add: /, to: /, includePaths: a}", "must be a list"),
        ("{git: x, branch: m, add: /, to: /, excludePaths: [/a]}", "relative to `add`"),
        ("{git: x, branch: m, add: /, to: /, includePaths: ['[']}", "not a valid glob"),
        ("{git: x, branch: m, add: /, to: /, basicAuth: {password: {env: A}}}", "needs `username`"),
        ("{git: x, branch: m, add: /, to: /, basicAuth: {username: u}}", "exactly one of `env`"),
    ])
    func `has its mistakes named with their line`(entry: String, problem: String) {
        let error = #expect(throws: ConfigError.self) { try includes("# nothing\nincludes:\n- \(entry)") }
        #expect(error?.description.hasPrefix("werf-includes.yaml:3:") == true)
        #expect(error?.description.contains(problem) == true)
    }
}

@Suite struct `The lock file of includes` {
    private func include(_ revision: String) throws -> Include {
        try #require(includes("includes: [{git: 'git@h:a.git', \(revision), add: /, to: /}]").first)
    }

    private func lock(_ text: String) throws -> IncludesLock {
        try IncludesLock(in: MemoryFiles([IncludesLock.path: text]), limits: ConfigLimits())
    }

    @Test func `has one entry for each URL and revision, and is read back`() throws {
        let digits = String(repeating: "1", count: 40)
        let pins = [
            ("branch: main", whole), ("tag: '1.0'", digits), ("branch: main", whole), ("commit: '0123'", whole),
        ]
        var written = IncludesLock()
        for (revision, commit) in pins { written.pin(try include(revision), to: commit) }
        #expect(
            written.text == """
                includes:
                    - git: git@h:a.git
                      branch: main
                      commit: \(whole)
                    - git: git@h:a.git
                      tag: "1.0"
                      commit: "\(digits)"
                    - git: git@h:a.git
                      commit: \(whole)

                """)
        for (revision, commit) in pins { #expect(try lock(written.text).commit(of: include(revision)) == commit) }
    }

    @Test(arguments: [
        ("includes: []", "werf-includes.yaml:1:"), ("<<<<<<< HEAD\nincludes: [", "werf-includes.lock:"),
        ("includes:\n- {git: 'git@h:a', branch: main, commit: \(whole)}", "werf-includes.yaml:1:"),
        ("includes:\n- {git: 'git@h:a.git', branch: main, commit: main}", "werf-includes.lock:2:"),
    ])
    func `that gives no commit is to be updated`(text: String, place: String) {
        let error = #expect(throws: ConfigError.self) { try lock(text).commit(of: include("branch: main")) }
        #expect(error?.description.hasPrefix(place) == true && error?.hint == IncludesLock.updateHint)
    }
}

@Suite struct `Included files` {
    /// The comment that `action` renders, and the warnings.
    private func render(
        _ action: String?, own: [String: String] = [:], _ included: [String: String]...
    ) throws -> (text: String, warnings: [String]) {
        var own = own
        own["werf.yaml"] = action.map { "\(meta)# \($0)" }
        let files = ProjectFileSet(all: MemoryFiles(own)).including(
            included.map { MemoryInclude(files: MemoryFiles($0)) })
        let warnings = Mutex<[String]>([])
        var options = ProjectOptions(hostPlatform: host)
        options.warn = { text in warnings.withLock { $0.append(text) } }
        let project = try ProjectReader.read(options, files: files, environment: [:], commit: commit)
        return (String(project.rendered.dropFirst(meta.count + 2)), warnings.withLock { $0 })
    }

    @Test func `give werf.yaml only where the project has none`() throws {
        let (first, last) = (["werf.yaml": meta + "# first"], ["werf.yml": meta + "# last"])
        #expect(try render(nil, first, last).text == "last")
        #expect(try render(nil, own: ["werf.yml": meta + "# own"], first).text == "own")
    }

    @Test func `are below the project's for Get and Glob`() throws {
        let action = #"{{ .Files.Get "b" }} {{ range .Files.Glob "?" }}{{ . }}{{ end }}"#
        #expect(
            try render(action, own: ["c": "0"], ["a": "1", "b": "1", "c": "1"], ["b": "2", "c": "2"]).text == "2 120")
    }

    @Test func `exist for Exists, except in werf 2, which warns`() throws {
        let action = #"{{ .Files.Exists "a" }}"#
        #expect(try render(action, ["a": ""]) == ("true", []))
        let (text, warnings) = try render(action + "\n# werf-version: 2", ["a": ""])
        #expect(text.hasPrefix("false") && warnings.count == 1)
    }

    @Test func `are templates under their paths, and under the names that the project's do not have`() throws {
        let action = #"{{ include "a.tmpl" . }} {{ include ".werf/a.tmpl" . }} {{ include "b.tmpl" . }}"#
        let found = try render(
            action, own: [".werf/a.tmpl": "own"], [".werf/a.tmpl": "first", ".werf/b.tmpl": "first"],
            [".werf/b.tmpl": "last"])
        #expect(found.text == "own first last")
        #expect(found.warnings.count == 1 && found.warnings[0].hasPrefix(".werf/a.tmpl (included from common.git)"))
    }

    @Test func `define templates in werf's order, whatever their suffix`() throws {
        func define(_ text: String) -> String { #"{{ define "x" }}\#(text){{ end }}"# }
        let (own, use) = ([".werf/own.tmpl": define("own")], #"{{ include "x" . }}"#)
        let (first, last) = ([".werf/a.tpl": define("first")], [".werf/b.tpl": define("last")])
        #expect(try render(use, own: own, last).text == "last")
        #expect(try render(use, own: own, first, last).text == "first")
        #expect(try render(use + define("config"), own: own, first, last).text == "config")
    }

    @Test func `are named with their repository in errors`() {
        let error = #expect(throws: ConfigError.self) { try render("", [".werf/a.tmpl": "\n{{ end }}"]) }
        #expect(error?.description.hasPrefix(".werf/a.tmpl (included from common.git):2") == true)
    }
}
