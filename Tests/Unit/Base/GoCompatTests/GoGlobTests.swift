// Go's filepath.Match, and the sources of COPY that are made of it.
import GoCompat
import Testing

@Suite struct `Go globs` {
    @Test(arguments: [
        ("abc", "abc", true), ("*", "abc", true), ("*c", "abc", true), ("a*", "a", true), ("a*", "ab/c", false),
        ("a*/b", "abc/b", true),
        ("a*/b", "a/c/b", false), ("a*b*c*d*e*/f", "axbxcxdxexxx/f", true), ("a*b*c*d*e*/f", "axbxcxdxexxx/fff", false),
        ("a*b?c*x", "abxbbxdbxebxczzx", true), ("a*b?c*x", "abxbbxdbxebxczzy", false), ("ab[c]", "abc", true),
        ("ab[^e-g]", "abc", true),
        ("ab[^c]", "abc", false), ("a\\*b", "ab", false), ("a\\*b", "a*b", true), ("a[^a]b", "a☺b", true),
        ("a???b", "a☺b", false),
        ("*[a-ζ]", "A", false), ("[\\]a]", "]", true), ("[\\-x]", "-", true), ("[x\\-]", "z", false),
        ("*x", "xxx", true), ("**", "a/b", false),
        ("a*", "abc", true), ("a*b*c*d*e*", "axbxcxdxe", true), ("ab[b-d]", "abc", true), ("ab[e-g]", "abc", false),
        ("a?b", "a☺b", true), ("[a-ζ]*", "α", true), ("[\\-]", "-", true), ("[x\\-]", "x", true), ("[z-a]", "m", false),
        ("[a-Z0-9]", "5", true), ("[!a]", "!", true), ("{a,b}", "a", false),
        ("", "", true), ("", "a", false), ("é", "e\u{301}", false),
    ])
    func `match as filepath.Match does`(pattern: String, path: String, isMatched: Bool) throws {
        #expect(try GoGlob(pattern).matches(path) == isMatched)
    }

    @Test(arguments: ["[]a]", "[-]", "[x-]", "[-x]", "\\", "[a-b-c]", "[", "[^", "[^bc", "a["])
    func `are refused when malformed`(pattern: String) {
        #expect(throws: GlobError.self) { try GoGlob(pattern) }
    }

    @Test func `are told from plain paths`() {
        #expect(
            GoGlob.isPattern("a*") && GoGlob.isPattern("a\\b") && GoGlob.isPattern("[") && !GoGlob.isPattern("a{b}"))
    }

    @Test func `count one character for each byte that is not UTF-8`() throws {
        #expect(try GoGlob("a??").matches([0x61, 0xE2, 0x82]))
        #expect(try !GoGlob("a?").matches([0x61, 0xE2, 0x82]))
        #expect(try IgnorePatterns(["a??"]).matches([0x61, 0xE2, 0x82]))
    }

    @Test func `of many stars stay fast`() throws {
        #expect(try !GoGlob(String(repeating: "*a", count: 500) + "b").matches(String(repeating: "a", count: 5_000)))
    }
}

@Suite struct `Source patterns` {
    @Test(arguments: [
        ("a/./b/", ["a", "b"], 0), ("/a/b*/c", ["a"], 2), ("a\\*/[b]", ["a\\*"], 1), ("?", [], 1),
        ("a/\u{301}*", ["a"], 1),
    ]) func `are literal up to the first wildcard`(pattern: String, base: [String], wildcards: Int) throws {
        #expect(try SourcePattern(pattern).base == base)
        #expect(try SourcePattern(pattern).wildcards.count == wildcards)
    }

    @Test(arguments: [("a/b", "", "a/b"), ("a/./b/./c", "a", "b/./c"), ("a*/./**", "a*", "**")])
    func `with parents split at the first pivot`(pattern: String, head: String, rest: String) throws {
        #expect(try ParentsPattern(pattern).head == head)
        #expect(try ParentsPattern(pattern).rest == rest)
    }

    @Test(arguments: [
        ("a/b/c", "a", true), ("a/b/c", "a/b", true), ("a/b/c", "b", false), ("a/b/c", "a/x", false),
        ("a/*/c", "a/x/c/y", true), ("a/*/c", "a/x/y", false), ("*/c", "x", true), ("a\\*/c", "x", true),
        ("./a", "a", true), ("./a", "x", false), ("*.json", "src", false), ("a[^x]b", "a", true), ("a**b", "a/x", true),
    ]) func `with parents know where nothing can match`(pattern: String, directory: String, mayMatch: Bool) throws {
        #expect(try ParentsPattern(pattern).mayMatch(below: Array(directory.utf8)) == mayMatch)
    }
}
