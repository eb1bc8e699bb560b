// urlParse and urlJoin: expectations are sprig's, and those of Go's net/url.
import Templates
import Testing

@Suite struct `URLs` {
    static let parts =
        #"{{ with urlParse .url }}{{ .scheme }}|{{ .userinfo }}|{{ .host }}|{{ .hostname }}|{{ .path }}|"#
        + "{{ .query }}|{{ .opaque }}|{{ .fragment }}{{ end }}"

    @Test(arguments: [
        ("proto://auth@host:80/path?query#fragment", "proto|auth|host:80|host|/path|query||fragment"),
        ("proto://host:80/path", "proto||host:80|host|/path|||"),
        ("something", "||||something|||"),
        ("proto://user:passwor%20d@host:80/path", "proto|user:passwor%20d|host:80|host|/path|||"),
        ("proto://host:80/pa%20th?key=val%20ue", "proto||host:80|host|/pa th|key=val%20ue||"),
        ("mailto:a@b.c", "mailto||||||a@b.c|"),
        ("http://[fe80::1]:8080/", "http||[fe80::1]:8080|fe80::1|/|||"),
        ("//host/a//b", "||host|host|/a//b|||"),
        ("", "|||||||"),
    ])
    func `are taken apart and joined again`(_ url: String, _ expected: String) throws {
        let data: [String: TemplateValue] = ["url": .string(url)]
        #expect(try render(Self.parts, data) == expected)
        #expect(try render("{{ urlJoin (urlParse .url) }}", data) == url)
    }

    @Test(arguments: [
        Example(
            #"{{ urlJoin (dict "fragment" "fragment" "host" "host:80" "path" "/path" "query" "query" "scheme" "proto") }}"#,
            "proto://host:80/path?query#fragment"),
        Example(
            #"{{ urlJoin (dict "fragment" "fragment" "host" "host:80" "path" "/path" "scheme" "proto" "userinfo" "ASDJKJSD") }}"#,
            "proto://ASDJKJSD@host:80/path#fragment"),
        Example(
            #"{{ urlJoin (dict "host" "h" "path" "a?b é") }} {{ urlJoin (dict "path" "a:b") }}"#,
            "//h/a%3Fb%20%C3%A9 ./a:b"),
        Example(#"{{ urlJoin dict }}|"#, "|"),
    ])
    func `are joined from parts`(_ example: Example) throws {
        #expect(try render(example.text) == example.expected)
    }

    @Test(arguments: [
        Example(#"{{ urlParse "http://h/%zz" }}"#, "must be followed by two hexadecimal digits"),
        Example(#"{{ urlParse "http://h:port/" }}"#, "the port of the URL is not a number"),
        Example(#"{{ urlParse "http://[::1/" }}"#, "a ] is missing"),
        Example(#"{{ urlParse "http://a b/" }}"#, "the host of the URL contains an invalid character"),
        Example(#"{{ urlParse "http://a b@c/" }}"#, "a character that must be encoded"),
        Example(#"{{ urlParse ":a" }}"#, "the scheme of the URL is missing"),
        Example(#"{{ urlParse "1a:b" }}"#, "can't contain a colon"),
        Example(#"{{ urlParse "a\nb" }}"#, "can't contain control characters"),
        Example(#"{{ urlJoin (dict "host" 5) }}"#, "`host` must be a string, not int"),
    ])
    func `are refused with a reason`(_ example: Example) {
        #expect(problem(of: example.text).contains(example.expected))
    }
}
