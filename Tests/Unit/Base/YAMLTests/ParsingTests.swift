// Texts → values and marks, and every way in which a text is rejected.
import Testing
import YAML

@Suite struct `YAML parsing` {
    /// The tree in flow style; scalars that are not plain are in quotes.
    private func shown(_ value: YAMLValue) -> String {
        switch value.content {
        case .scalar(let scalar): scalar.isPlain ? scalar.text : "'\(scalar.text)'"
        case .sequence(let items): "[" + items.map(shown).joined(separator: ", ") + "]"
        case .mapping(let pairs):
            "{" + pairs.map { "\(shown($0.key)): \(shown($0.value))" }.joined(separator: ", ") + "}"
        }
    }

    private func root(_ text: String) throws -> YAMLValue { try #require(try YAMLValue.parse(text)) }

    private func at(_ line: Int, _ column: Int) -> YAMLMark { YAMLMark(line: line, column: column) }

    @Test(arguments: [
        ("a: 1\nb: [x, 'y']\nc: |\n  z\n", "{a: 1, b: [x, 'y'], c: 'z\n'}"),
        ("a: 1\r\nb: |\r\n  x\r\n  y\r\n", "{a: 1, b: 'x\ny\n'}"),
        ("\u{FEFF}# comment\na: 1\nb: 2", "{a: 1, b: 2}"),
        ("\u{FEFF}a: 1\nb: 2", "{a: 1, b: 2}"),
        ("\u{FEFF}---\n- a\n- b", "[a, b]"),
        ("a: \"\\uFEFFx\\uFEFF\"", "{a: 'x\u{FEFF}'}"),
        ("ключ: 🧵 é\nb: \"\\U0001F9F5\\0.\"", "{ключ: 🧵 é, b: '🧵\0.'}"),
        ("a: &x [1]\nb: *x\nc: &x 2\nd: *x", "{a: [1], b: [1], c: 2, d: 2}"),
        ("a: &x {k: 1}\nb: {<<: *x}", "{a: {k: 1}, b: {<<: {k: 1}}}"),
        ("%YAML 1.2\n---\na\n...\n", "a"),
        ("---\n", ""),
        ("[[?], [a, ? ], b]", "[[{: }], [a, {: }], b]"),
    ])
    func `reads values`(text: String, expected: String) throws {
        #expect(shown(try root(text)) == expected)
    }

    @Test(arguments: ["", " \n", "# comment\n", "\u{FEFF}"])
    func `finds no document in blanks and comments`(text: String) throws {
        #expect(try YAMLValue.parse(text) == nil)
    }

    @Test func `keeps tags, and makes keys and quoted scalars strings`() throws {
        let string = YAMLValue.Scalar.stringTag
        let items = try root("[1, '1', !!int '1', ! 1, !own 1, {&key 1: x}, *key]").items
        #expect(items.map(\.scalar?.tag) == ["", string, "tag:yaml.org,2002:int", "!", "!own", nil, string])
    }

    @Test func `counts columns in Unicode scalars, and gives an alias the mark of its anchor`() throws {
        let value = try root("🧵é: &x 1\r\nb:\r\n  - *x")
        #expect(value["🧵é"]?.mark == at(1, 5))
        #expect(value["b"]?.mark == at(3, 3))
        #expect(value["b"]?.items.map(\.mark) == [at(1, 5)])
    }

    @Test func `looks up string keys in mappings only`() throws {
        #expect(try root("'a': 1")["a"]?.scalar?.text == "1")
        #expect(try root("!own a: 1")["a"] == nil)
        #expect(try root("[a, 1]")["a"] == nil)
        #expect(try root("a: 1").items.isEmpty)
    }

    @Test func `rejects duplicate keys at their first occurrence`() throws {
        #expect(throws: YAMLError.duplicateKeys(["a", "b"], at(2, 1))) { try root("b: 1\na: 1\nb: 2\n'a': 2\na: 3") }
        #expect(try YAMLValue.parse("{1: a, '1': b}", keys: .textAndQuoting).map(shown) == "{1: a, '1': b}")
        #expect(try YAMLValue.parse("{1: a, !!str 1: b}", keys: .textAndQuoting).map(shown) == "{1: a, 1: b}")
        #expect(throws: YAMLError.duplicateKeys(["1"], at(1, 2))) {
            try YAMLValue.parse("{1: a, 1: b}", keys: .textAndQuoting)
        }
    }

    @Test(arguments: [
        ("a: \"b", "while scanning a quoted scalar, found unexpected end of stream", 1, 6),
        ("a: b: c", "mapping values are not allowed in this context", 1, 5),
        ("a: &x [*x]", "found undefined alias", 1, 8),
        ("a\n---\nb", "expected a single document in the stream, but found another document", 2, 1),
        ("[?]]", "did not find expected <document start>", 1, 4),
    ])
    func `reports syntax errors with line and column`(text: String, problem: String, line: Int, column: Int) {
        #expect(throws: YAMLError.syntax(problem: problem, at(line, column))) { try root(text) }
    }

    @Test func `leniently takes the last value of a key and the first document`() throws {
        let (root, ignored) = try YAMLValue.parseLeniently("a: 1\nb: {c: 1, 'c': 2}\na: 3\n---\n---\nd: [")
        #expect(root.map(shown) == "{b: {'c': 2}, a: 3}")
        #expect(ignored == [.repeatedKey("c", at(2, 5)), .repeatedKey("a", at(1, 1)), .laterDocuments(at(4, 1))])
        #expect(try YAMLValue.parseLeniently("a: 1\n---\n# nothing\n").ignored.isEmpty)
        #expect(try YAMLValue.parseLeniently("{<<: {a: 1}, <<: {b: 1}}").root.map(shown) == "{<<: {a: 1}, <<: {b: 1}}")
    }

    @Test func `reports the line of a control character`() {
        #expect(throws: YAMLError.character(problem: "control characters are not allowed", line: 3)) {
            try root("a: 🧵\r\nb: 1\nc: \u{1}")
        }
    }

    @Test func `stops at the depth limit`() throws {
        #expect(try root(String(repeating: "- ", count: YAMLValue.depthMax - 1)).items.count == 1)
        #expect(throws: YAMLError.tooDeep(at(1, 1999))) { try root(String(repeating: "- ", count: 100_000)) }
        #expect(throws: YAMLError.tooDeep(at(1, 1))) { try root(String(repeating: "[", count: 100_000)) }
    }

    @Test func `neither expands nor recurses through a chain of aliases`() throws {
        let chain = "- &a [x]\n" + String(repeating: "- &a [*a, *a]\n", count: 50_000) + "- {*a : 1}"
        #expect(try root(chain).items.count == 50_002)
    }
}
