// Fields of what is not there, as Go's text/template evaluates them without a `missingkey` option.
import Templates
import Testing

@Suite struct `A field of a missing key` {
    private var data: [String: TemplateValue] {
        ["null": .none, "map": .map(of: ["null": .none]), "text": .string("t")]
    }

    @Test(arguments: [
        ("{{ .missing.a }}", "<no value>"), ("{{ .map.missing.a.b }}", "<no value>"),
        ("{{ if .missing.a }}y{{ else }}n{{ end }}", "n"), ("{{ range .missing.a }}y{{ else }}n{{ end }}", "n"),
        ("{{ with $.missing.a }}y{{ else }}n{{ end }}", "n"), ("{{ .missing.a | default 1 }}", "1"),
        ("{{ .missing.Get 1 }}", "<no value>"), ("{{ $x := .missing }}{{ $x.a }}", "<no value>"),
        // A pipeline turns nil into no value.
        ("{{ (.null).a }}", "<no value>"), ("{{ $x := .null }}{{ $x.a.b }}", "<no value>"),
        (#"{{ define "t" }}{{ .a }}{{ end }}{{ template "t" }}"#, "<no value>"),
    ])
    func `is no value`(text: String, expected: String) throws {
        #expect(try render(text, data) == expected)
    }

    @Test(arguments: [
        ("{{ .null.a }}", "`.a` of a nil value"), ("{{ .map.null.a }}", "`.a` of a nil value"),
        ("{{ .text.a }}", "has no fields"),
    ])
    func `differs from a field of a key that is set`(text: String, expected: String) {
        #expect(problem(of: text, data).contains(expected))
    }
}
