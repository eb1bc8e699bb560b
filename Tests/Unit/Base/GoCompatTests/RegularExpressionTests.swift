// Regular expressions with RE2's syntax and leftmost-first matches.
import GoCompat
import Testing

@Suite struct `A regular expression` {
    static let known: [(String, String, [String])] = [
        ("[0-9]+", "1a22b333", ["1", "22", "333"]), ("a|ab", "ab", ["a"]), ("a.*?c", "abcbc", ["abc"]),
        ("a.*c", "abcbc", ["abcbc"]), ("(?i)HELLO", "say hello", ["hello"]), ("^b", "a\nb", []),
        ("(?m)^b", "a\nb", ["b"]), (#"\bfoo\b"#, "foo_ foo", ["foo"]), ("a*", "baaac", ["", "aaa", ""]),
        ("[[:alpha:]]{2}", "a1bcd", ["bc"]),
    ]

    @Test(arguments: known)
    func `finds what Go finds`(pattern: String, text: String, expected: [String]) throws {
        let (expression, scalars) = (try RegularExpression(pattern), Array(text.unicodeScalars))
        let found = expression.matches(in: scalars) { _ in }.map { match in
            String(String.UnicodeScalarView(scalars[(match[0] ?? 0)..<(match[1] ?? 0)]))
        }
        #expect(found == expected)
        #expect(expression.hasMatch(in: text) == !expected.isEmpty)
    }

    @Test func `gives the positions of its groups`() throws {
        let expression = try RegularExpression("(x)?(?P<n>b+)$")
        #expect(expression.groupNames == ["n": 2])
        #expect(expression.firstMatch(in: Array("abb".unicodeScalars), from: 0) == [1, 3, nil, nil, 1, 3])
    }

    @Test(arguments: ["(", ")", "[a", "*", "a**", "[b-a]", "a{1001}", #"\1"#, "(?=a)", "(a{100}){100}"])
    func `is refused when malformed or too large`(pattern: String) {
        #expect(throws: RegularExpressionError.self) { try RegularExpression(pattern) }
    }
}
