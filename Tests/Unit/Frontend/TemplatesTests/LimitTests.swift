// Templates that would run for ever, nest without end or fill the memory are stopped with a sentence.
import Templates
import TestSupport
import Testing

@Suite struct `Template limits` {
    /// Smaller than the real ones, so that reaching them is quick.
    static var small: TemplateLimits {
        var limits = TemplateLimits()
        limits.steps = 20_000
        limits.outputBytes = 100_000
        limits.workBytes = 1_000_000
        return limits
    }

    @Test(arguments: [
        Example(#"{{ define "t" }}{{ include "t" . }}{{ end }}{{ include "t" . }}"#, "deeper than"),
        Example(#"{{ define "t" }}{{ template "t" . }}{{ end }}{{ template "t" . }}"#, "deeper than"),
        Example(#"{{ $t := "{{ tpl . . }}" }}{{ tpl $t $t }}"#, "deeper than"),
        Example(
            #"{{ define "t" }}{{ if true }}{{ with 1 }}{{ (include "t" .) }}{{ end }}{{ end }}{{ end }}{{ include "t" . }}"#,
            "deeper than"),
        Example(#"{{ range until 300 }}{{ range until 300 }}{{ end }}{{ end }}"#, "takes more than 20000 steps"),
        Example(#"{{ until 99999999999 }}"#, "takes more than 20000 steps"),
        Example(#"{{ range 99999999999 }}{{ end }}"#, "takes more than 20000 steps"),
        Example(#"{{ repeat 99999999999 "x" }}"#, "the result is longer than 100000 bytes"),
        Example(#"{{ repeat 9223372036854775807 "xyz" }}"#, "the result is longer than"),
        Example(#"{{ indent 9223372036854775807 "x\ny" }}"#, "the result is longer than"),
        Example(#"{{ indent 9223372036854775807 "x" }}"#, "the result is longer than"),
        Example(#"{{ $x := "ab" }}{{ range 40 }}{{ $x = print $x $x }}{{ end }}"#, "the result is longer than"),
        Example(#"{{ $x := "ab" }}{{ range 40 }}{{ $x = replace "a" $x $x }}{{ end }}"#, "the result is longer than"),
        Example(
            #"{{ $x := repeat 10000 "ab" }}{{ range 300 }}{{ $y := upper $x }}{{ end }}"#,
            "generates more than 1000000 bytes"),
        Example(
            #"{{ $x := list 1 }}{{ range 60 }}{{ $x = list $x $x }}{{ end }}{{ $x }}"#, "the result is longer than"),
        Example(
            #"{{ $x := list 1 }}{{ range 60 }}{{ $x = list $x $x }}{{ end }}{{ toJson $x }}"#,
            "the result is longer than"),
        Example(
            #"{{ $x := list 1 }}{{ $y := list 1 }}{{ range 60 }}{{ $x = list $x $x }}{{ $y = list $y $y }}{{ end }}{{ deepEqual $x $y }}"#,
            "takes more than 20000 steps"),
        Example(
            #"{{ $x := list 1 }}{{ range 60 }}{{ $x = list $x $x }}{{ end }}{{ $y := deepCopy $x }}"#,
            "takes more than 20000 steps"),
        Example(
            #"{{ $x := list 1 }}{{ range 200 }}{{ $x = list $x }}{{ end }}{{ $x }}"#, "nested deeper than 128 levels"),
        Example(#"{{ $d := dict }}{{ $_ := set $d "me" $d }}{{ $d }}"#, "or contains itself"),
        Example(#"{{ $x := repeat 9000 "a" }}{{ wrapWith 1 $x $x }}"#, "the result is longer than"),
        Example(#"{{ $x := repeat 90000 "a" }}{{ wrapWith 1 "-" $x }}"#, "takes more than 20000 steps"),
        Example(#"{{ $x := repeat 90000 "a" }}{{ range 50 }}{{ $y := sha1sum $x }}{{ end }}"#, "takes more than 20000"),
        Example(
            #"{{ $t := toDate "2006-01-02" "2015-12-22" }}{{ $x := "2" }}{{ range 60 }}{{ $x = $t.Format $x }}{{ end }}"#,
            "`.Format`: the template takes more than 20000 steps"),
        Example(
            #"{{ $x := repeat 9000 "1s" }}{{ range 9 }}{{ $y := durationRound $x }}{{ end }}"#, "takes more than 20000"),
        Example(
            #"{{ $x := repeat 90000 "a" }}{{ range 50 }}{{ $y := hasPrefix $x $x }}{{ end }}"#, "takes more than 20000"),
        Example(#"{{ repeat 45000 "a1" | snakecase }}"#, "takes more than 20000 steps"),
        Example(#"{{ regexMatch "(a{100}){100}" "x" }}"#, "the expression is too large"),
        Example(#"{{ $x := repeat 2000 "a" }}{{ regexFindAll "a.*b|a" $x -1 | len }}"#, "takes more than 20000 steps"),
    ])
    func `stop a template`(_ example: Example) {
        let problem = problem(of: example.text, limits: Self.small)
        #expect(problem.contains(example.expected), "\(problem.prefix(300))")
    }

    @Test(arguments: [
        "until 2000", "seq 2000", #"splitList "" (repeat 2000 "a")"#, #"split "a" (repeat 2000 "a")"#,
        #"regexFindAll "a" (repeat 2000 "a") -1"#, #"print "[" (repeat 2000 "1,") "1]" | mustFromJson"#,
        "$l := list }}{{ range 100 }}{{ $l = append $l 1 }}{{ end", "range 2000 }}{{ $_ := dict }}{{ end",
        "$d := dict }}{{ range 2000 }}{{ $_ := set $d (print .) 1 }}{{ end",
    ])
    func `bound the elements of lists and maps, and say how to raise that`(action: String) throws {
        var limits = TemplateLimits()
        limits.elements = 1000
        limits.hint = "Raise it."
        let text = "{{ \(action) }}"
        #expect(problem(of: text, limits: limits).hasSuffix("more than 1000 elements of lists and maps. Raise it."))
        limits.multiply(by: 10)
        #expect(problem(of: text, limits: limits).hasPrefix("no error"))
    }

    @Test func `do not count a map again that is only changed`() throws {
        var limits = TemplateLimits()
        limits.elements = 10
        let text = #"{{ $d := dict }}{{ range 100 }}{{ $_ := set $d "a" . }}{{ end }}{{ $d.a }}"#
        #expect(try render(["werf.yaml": text], limits: limits) == "99")
    }

    @Test func `charge the parsing that tpl does`() {
        let text = #"{{ $t := print "{{/*" (repeat 9000 "x") "*/}}" }}{{ range 20 }}{{ tpl $t . }}{{ end }}"#
        #expect(problem(of: text, limits: Self.small).contains("takes more than 20000 steps"))
    }

    @Test func `charge what members give`() {
        let text =
            #"{{ $t := toDate "2006" "2015" }}{{ $x := repeat 200 "Monday" }}{{ range 12 }}{{ $t.Format $x }}{{ end }}"#
        var limits = Self.small
        // Written once, and made once.
        limits.workBytes = 30_000
        #expect(problem(of: text, limits: limits).contains("generates more than 30000 bytes"))
    }

    @Test func `leave room for long texts`() throws {
        let text = String(repeating: "a line of a file\n", count: 60_000)
        let reading = #"{{ range 20 }}{{ if hasPrefix "b" $.text }}{{ end }}{{ end }}{{ contains "nowhere" .text }}"#
        #expect(try render(reading, ["text": .string(text)]) == "false")
    }

    @Test func `are not reached by searches that soon know the answer`() throws {
        let anchored = #"{{ regexReplaceAll "^v" (repeat 40000 "a") "" | len }}"#
        #expect(try render(["werf.yaml": anchored], limits: Self.small) == "40000")
        // Each place of the text but the last is a long beginning of what is looked for.
        let repeating = #"{{ contains (print (repeat 100000 "a") "b") (repeat 400000 "a") }}"#
        #expect(try render(repeating) == "false")
    }

    @Test func `stop nesting in the text`() {
        let deep = String(repeating: "{{ if 1 }}", count: 5000)
        #expect(problem(of: deep).contains("nested deeper than 100 levels"))
        let parentheses = "{{ " + String(repeating: "(", count: 5000) + " }}"
        #expect(problem(of: parentheses).contains("nested deeper than 100 levels"))
    }

    @Test func `allow many else-ifs and long pipes`() throws {
        let chain = "{{ if 0 }}" + String(repeating: "{{ else if 0 }}", count: 2000) + "{{ else }}x{{ end }}"
        #expect(try render(chain) == "x")
        #expect(try render("{{ 1" + String(repeating: " | toString", count: 2000) + " }}") == "1")
    }

    @Test(.tags(.slow)) func `let go of deep values without recursion`() throws {
        let text = "{{ $d := dict }}{{ range 100000 }}{{ $d = dict \"next\" $d }}{{ end }}done"
        #expect(try render(text) == "done")
        let chain =
            "{{ $d := dict }}{{ $e := $d }}{{ range 100000 }}{{ $n := dict }}{{ $_ := set $e \"n\" $n }}{{ $e = $n }}{{ end }}done"
        #expect(try render(chain) == "done")
    }

    @Test func `refuse a text that is too long`() {
        let problem = problem(of: String(repeating: "x", count: 5 << 20))
        #expect(problem.contains("can't be longer than 4194304 bytes"))
    }
}
