// Every kind of error, with its place.
import Templates
import Testing

@Suite struct `Template errors` {
    @Test(arguments: [
        Example("a\n  {{ .x", "werf.yaml:2:3: an action is not closed"),
        Example("{{ \"abc }}", "werf.yaml:1:4: a string is not closed"),
        Example("{{ `abc }}", "werf.yaml:1:4: a raw string is not closed"),
        Example("{{ 'ab' }}", "werf.yaml:1:4: a character is not closed"),
        Example("{{ \"\\q\" }}", "werf.yaml:1:5: an unknown escape"),
        Example("{{/* a */ }}", "werf.yaml:1:1: a comment must end right before"),
        Example("{{/* a", "werf.yaml:1:1: a comment is not closed"),
        Example("{{ 12x }}", "werf.yaml:1:4: `12x` is not a valid number"),
        Example("{{ 99999999999999999999 }}", "werf.yaml:1:4: `99999999999999999999` is not a valid number"),
        Example("{{ a:b }}", "werf.yaml:1:5: `:` must be part of `:=`"),
        Example("{{ # }}", "werf.yaml:1:4: an unexpected character in an action: \"#\""),
        Example("é{{ ? }}", "werf.yaml:1:5: an unexpected character"),
        Example("{{ }}", "werf.yaml:1:4: a value is missing before }}"),
        Example("{{ .a | }}", "werf.yaml:1:9: a value is missing before }}"),
        Example("{{ .a | 1 }}", "werf.yaml:1:9: can't pipe into a value"),
        Example("{{ (.a }}", "werf.yaml:1:8: unexpected }} in a pipeline"),
        Example("{{ .a ) }}", "werf.yaml:1:7: unexpected \")\" in a pipeline"),
        Example("{{ if .a }}", "werf.yaml:1:4: `if` has no `end`"),
        Example("x\n{{ end }}", "werf.yaml:2:4: unexpected `end` in"),
        Example("{{ else }}", "werf.yaml:1:4: `else` is not expected"),
        Example("{{ if 1 }}{{ else }}{{ else }}{{ end }}", "werf.yaml:1:24: `else` is not expected in `else`"),
        Example("{{ if 1 }}{{ else with 1 }}{{ end }}", "werf.yaml:1:14: `else with` can't be used with `if`"),
        Example("{{ range .a }}{{ else if 1 }}{{ end }}", "werf.yaml:1:18: `else if` can't be used with `range`"),
        Example("{{ break }}", "werf.yaml:1:4: `break` outside `range`"),
        Example("{{ range .a }}{{ define \"x\" }}{{ end }}{{ end }}", "werf.yaml:1:18: `define` inside another action"),
        Example("{{ define x }}{{ end }}", "werf.yaml:1:11: `define` needs a quoted name"),
        Example("{{ define \"x\" }}", "`define` has no `end`"),
        Example("{{ template }}", "werf.yaml:1:13: `template` needs a quoted name"),
        Example("{{ $x }}", "werf.yaml:1:4: the variable $x is not defined"),
        Example("{{ $x = 1 }}", "the variable $x is not defined"),
        Example("{{ if 1 }}{{ $x := 1 }}{{ end }}{{ $x }}", "werf.yaml:1:36: the variable $x is not defined"),
        Example("{{ \"a\".b }}", "werf.yaml:1:7: a constant has no fields"),
        Example(
            "a\n\n  {{ uper .a }}",
            "werf.yaml:3:6: the function `uper` is not supported by this version. Did you mean `upper`?"),
        Example("{{ if false }}{{ expandenv }}{{ end }}", "werf.yaml:1:18: the function `expandenv` is not supported"),
    ])
    func `of the text name what is wrong and where`(_ example: Example) {
        #expect(problem(of: example.text).contains(example.expected))
    }

    @Test(arguments: [
        Example("\n {{ (dict \"a\" nil).a.x }}", "werf.yaml:2:5: can't evaluate `.x` of a nil value"),
        Example("{{ .name.x }}", "werf.yaml:1:4: can't evaluate `.x`: a value of type string"),
        Example("{{ .map.b 1 }}", "`.b` is a field and takes no arguments"),
        Example("{{ .Files.Gte \"x\" }}", "unknown field `.Gte`. Did you mean `.Get`?"),
        Example("{{ .Files.Get \"missing\" }}", "`.Get`: the file missing does not exist"),
        Example("{{ .Files }}", "an object can't be printed"),
        Example("{{ nil }}", "`nil` is not a command"),
        Example("{{ 1 2 }}", "arguments to a value that is not a function"),
        Example("{{ upper }}", "`upper` takes 1 argument, not 0"),
        Example("{{ substr 1 2 }}", "`substr` takes 3 arguments, not 2"),
        Example("{{ env }}", "the function `env` is not supported"),
        Example("{{ upper 5 }}", "`upper`: argument 1 must be a string, not int"),
        Example("{{ eq 1 \"1\" }}", "incompatible types for comparison: int and string"),
        Example("{{ eq 1 1.0 }}", "incompatible types for comparison"),
        Example("{{ eq .list .list }}", "can't be compared"),
        Example("{{ lt true false }}", "can't be ordered"),
        Example("{{ lt 1 2.0 }}", "can't be ordered"),
        Example("{{ index .list 3 }}", "the index 3 is out of range: the list has 3 elements"),
        Example("{{ index .list -1 }}", "the index -1 is out of range"),
        Example("{{ index .map 1 }}", "the key of a map must be a string"),
        Example("{{ index .missing 1 }}", "a value of type <nil> can't be indexed"),
        Example("{{ len 5 }}", "a value of type int has no length"),
        Example("{{ range .name }}{{ end }}", "`range` can't iterate over a value of type string"),
        Example("{{ template \"nix\" }}", "the template \"nix\" is not defined"),
        Example(
            "{{ include \"werf.yam\" . }}", "the template \"werf.yam\" is not defined. Did you mean \"werf.yaml\"?"),
        Example("{{ include 1 . }}", "`include` takes a template name and a value"),
        Example("{{ div 1 0 }}", "`div`: division by zero"),
        Example("{{ fail \"no luck\" }}", "werf.yaml:1:4: `fail`: no luck"),
        Example("{{ required \"name it\" .empty }}", "`required`: name it"),
        Example("{{ ternary 1 2 \"x\" }}", "argument 3 must be a boolean"),
        Example("{{ regexMatch \"(\" \"x\" }}", "invalid regular expression"),
        Example("{{ fromJson \"{\" }}", "invalid JSON"),
        Example("{{ b64dec \"?\" }}", "the input is not valid base64"),
        Example("{{ b32dec \"MY\" }}", "the input is not valid base32"),
        Example("{{ divf 1 0 }}", "`divf`: division by zero"),
        Example("{{ set .missing \"a\" 1 }}", "`set`: argument 1 must be a map, not <nil>"),
        Example("{{ round 1 -9223372036854775808 }}", "rounding takes at most 300 places"),
        Example("{{ (semver \"1\").Major 1 }}", "takes no arguments"),
        Example("{{ (semver \"1\").Compare \"1\" }}", "the argument must be a version"),
        Example(
            "{{ (semver \"9223372036854775807\").IncMajor }}",
            "`.IncMajor`: the incremented version number is too large"),
        Example("{{ semver (repeat 257 \"1\") }}", "a version can't be longer than 256 bytes"),
        Example("{{ (toDate \"2006\" \"2024\").Before 5 }}", "the argument must be a time"),
        Example("{{ (toDate \"2006\" \"2024\").AddDate 1 }}", "years, months and days are expected"),
        Example("{{ toJson ((toDate \"2006\" \"2024\").AddDate 8000 0 0) }}", "can't be written as JSON"),
        Example("{{ toJson .Files }}", "can't be written as JSON"),
    ])
    func `of the execution name what is wrong and where`(_ example: Example) {
        #expect(problem(of: example.text, sampleData()).contains(example.expected))
    }

    @Test func `in another template name that template and the callers`() throws {
        let templates = [
            "werf.yaml": "x\n{{ include \"a.tmpl\" . }}",
            "a.tmpl": "\n\n{{ template \"b\" . }}{{ define \"b\" }}\n {{ fail \"x\" }}{{ end }}",
        ]
        let error = #expect(throws: TemplateError.self) { try render(templates) }
        #expect(error?.place == ".werf/a.tmpl:4:5")
        #expect(error?.callers == [".werf/a.tmpl:3:4", "werf.yaml:2:4"])
    }

    @Test func `in the text of tpl name the call`() throws {
        #expect(
            problem(of: "a {{ tpl \"\\n{{ nope }}\" . }}").hasPrefix(
                "the text of `tpl` at werf.yaml:1:6:2:4: the function `nope`"))
    }
}
