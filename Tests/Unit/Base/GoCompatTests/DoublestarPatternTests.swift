// Doublestar patterns: what their documentation says, and that no pattern takes long.
import GoCompat
import Testing

@Suite struct `Doublestar patterns` {
    @Test(arguments: [
        ("*", "abc", true), ("*", "a/b", false), ("a*c", "abbc", true), ("a?c", "abc", true), ("a?c", "a/c", false),
        ("a?c", "aéc", true), ("**", "a/b/c", true), ("**/c", "c", true), ("**/c", "a/b/c", true), ("a/**", "a", true),
        ("a/**", "a/b/c", true), ("a/**/", "a", true), ("a/**/c", "a/c", true), ("a/**/c", "a/x/y/c", true),
        ("a/**/c", "a/x/y/d", false), ("a**c", "abxc", true), ("a**c", "a/c", false), ("a/**.txt", "a/b/c.txt", false),
        ("a/**.txt", "a/c.txt", true), ("**/*.go", "pkg/a/b.go", true), ("[a-c]x", "bx", true),
        ("[^a-c]x", "bx", false),
        ("[!a]x", "bx", true), ("[\\]]", "]", true), ("\\*", "*", true), ("\\*", "a", false),
        ("{a,b/c}/d", "b/c/d", true),
        ("{a,b{c,d}}e", "bde", true), ("{a,b}", "c", false), ("a{,b}", "a", true), ("usr/bin/\\[", "usr/bin/[", true),
        ("images/*/{Dockerfile,werf.inc.yaml}", "images/img/Dockerfile", true), ("", "", true), ("a", "", false),
        ("*", "a", true), ("a/**/c", "b/c", false), ("[^a]b", "cb", true), ("[!a]b", "ab", false),
        ("{a,b/c}d", "b/cd", true), ("{a,{b,c}}", "c", true), ("x{,y}", "x", true), ("a*b*c", "aXbYbZc", true),
        ("a**b", "axxb", true), ("a**b", "a/b", false), ("[a-c]", "b", true), ("[a-c]", "d", false),
        ("/a/*", "/a/b", true), ("[a-]", "-", true),
    ])
    func `match as documented`(pattern: String, path: String, isMatch: Bool) throws {
        #expect(try DoublestarPattern(pattern).matches(path) == isMatch)
    }

    @Test(arguments: ["[", "[]", "[a", "a\\", "{a", "a}", "[^]", "{a,{b}"])
    func `malformed patterns are errors that show the pattern`(pattern: String) {
        let error = #expect(throws: GlobError.self) { try DoublestarPattern(pattern) }
        #expect(error?.pattern == pattern)
    }

    @Test(arguments: [("*}", "a}"), ("{a,b}}", "b}"), ("[}]}", "}}"), ("\\}", "}")])
    func `a stray brace is a character where that is asked for`(pattern: String, path: String) throws {
        #expect(try DoublestarPattern(lenient: pattern).matches(path))
    }

    @Test func `names that are not UTF-8 have one character a byte`() throws {
        #expect(try DoublestarPattern("a??b").matches([0x61, 0xff, 0xfe, 0x62]))
        #expect(try DoublestarPattern("*").matches([0xff, 0x0a, 0xc3]))
    }

    @Test func `stars that almost match do not multiply`() throws {
        let stars = String(repeating: "*a", count: 500) + "b"
        #expect(try !DoublestarPattern(stars).matches(String(repeating: "a", count: 4_000)))
        let folders = String(repeating: "**/a/", count: 200) + "b"
        #expect(try !DoublestarPattern(folders).matches(String(repeating: "a/", count: 1_000) + "a"))
        let both = String(repeating: "**/a*a*a*/", count: 30) + "b"
        #expect(try !DoublestarPattern(both).matches(String(repeating: "aaaaaaaaaaaaaaaaaaaa/", count: 200) + "c"))
    }

    @Test func `alternatives that multiply are refused`() {
        #expect(throws: GlobError.self) { try DoublestarPattern(String(repeating: "{a,b}", count: 20)) }
        #expect(throws: GlobError.self) { try DoublestarPattern(String(repeating: "a", count: 5_000)) }
    }
}

@Suite struct `A bracket that is never closed` {
    @Test(arguments: [("bin/[", #"bin/\["#), ("[a]/[/]", #"[a]/\[/]"#), (#"\[[b"#, #"\[\[b"#), ("/a[bc]/", "/a[bc]/")])
    func `is escaped`(pattern: String, escaped: String) {
        #expect(DoublestarPattern.escapingOpenBrackets(pattern) == escaped)
    }
}
