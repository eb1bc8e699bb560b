// The files of `.Files.Glob` are read when a template uses their contents, in whatever way, and not before.
import Projects
import Testing

@Suite struct `The contents of a glob` {
    /// `$g` has the files `a` and `b`; reading a file of `unreadable` fails.
    private func rendered(_ actions: String, unreadable: [String] = []) throws -> String {
        let text = #"{{ define "t" }}{{ .a }}{{ end }}# {{ $g := .Files.Glob "?" }}"# + actions + "\n" + meta
        var files = MemoryFiles(["werf.yaml": text, "a": "1", "b": "2"])
        for path in unreadable { files.forbidden[path] = "\(path) was read" }
        let project = try ProjectReader.read(
            ProjectOptions(hostPlatform: host), files: ProjectFileSet(all: files), environment: [:], commit: commit)
        return String(project.rendered.dropFirst(2).prefix { $0 != "\n" })
    }

    @Test(arguments: [
        ("{{ $g }}", "map[a:1 b:2]"), ("{{ toJson (list $g) }}", #"[{"a":"1","b":"2"}]"#),
        ("{{ (merge (dict) $g).b }}", "2"), ("{{ index $g `a` }}{{ values $g }}", "1[1 2]"),
        ("{{ $_ := set $g `a` `x` }}{{ $g.a }}{{ $g.b }}", "x2"), ("{{ (or $g 1) | default 1 }}", "map[a:1 b:2]"),
        ("{{ range $g }}{{ . }}{{ end }}", "12"), ("{{ range $k, $v := $g }}{{ print (print $v) }}{{ end }}", "12"),
        ("{{ range $v := $g }}{{ if false }}{{ else if $v }}y{{ end }}{{ end }}", "yy"),
        ("{{ range $k, $_ := $g }}{{ with 1 }}{{ $_ }}{{ end }}{{ end }}", "12"),
        ("{{ range $k, $_ := $g }}{{ get $g $k }}{{ end }}", "12"),
        ("{{ $v := 0 }}{{ range $v = $g }}{{ end }}{{ $v }}", "2"),
    ])
    func `are there wherever they are used`(actions: String, expected: String) throws {
        #expect(try rendered(actions) == expected)
        #expect(throws: ConfigError.self) { try rendered(actions, unreadable: ["b"]) }
    }

    @Test(arguments: [
        ("{{ len $g }} {{ keys $g }} {{ hasKey $g `b` }} {{ empty $g }}{{ if $g }}!{{ end }}", "2 [a b] true false!"),
        ("{{ range $k, $_ := $g }}{{ $k }}{{ $.Env }}{{ end }}", "ab"),
        ("{{ index $g `a` }}{{ $g.a }}{{ include `t` $g }}{{ get $g `c` }}", "111"),
    ])
    func `are not read where they are not used`(actions: String, expected: String) throws {
        #expect(try rendered(actions, unreadable: ["b"]) == expected)
    }

    @Test(
        arguments: [
            ("{}", []), ("{goTemplateRendering: {allowUncommittedFiles: [a/b*/c, '../d/{e,f}', g]}}", nil),
            ("{goTemplateRendering: {allowUncommittedFiles: [a/b*/c, 'd/{e,f}', g]}}", ["a", "d", "g"]),
            ("{allowUncommittedTemplates: ['**/a']}", nil), ("{allowUncommitted: true}", nil),
        ] as [(String, [String]?)])
    func `may be uncommitted only below the plain beginnings of giterminism's globs`(
        config: String, roots: [String]?
    ) throws {
        let rules = try Giterminism(text: "giterminismConfigVersion: 1\nconfig: " + config, file: "g")
        #expect(rules.uncommittedRoots == roots)
    }
}
