// Words, widths, codes and checksums of text: expectations are those of sprig and the libraries that it calls.
import Templates
import Testing

@Suite struct `Forms of text` {
    @Test(arguments: [
        ("FirstName", "first_name"), ("HTTPServer", "http_server"), ("_camelCase", "_camel_case"),
        ("NoHTTPS", "no_https"), ("Wi_thF", "wi_th_f"), ("_AnotherTES_TCaseP", "_another_tes_t_case_p"),
        ("HELLO____WORLD", "hello____world"), ("TW", "tw"), ("http2xx", "http_2xx"), ("HTTP2XX", "http2_xx"),
        ("HTTP20xOK", "http_20x_ok"), ("HTTP-20xStatus", "http_20x_status"), ("Duration2m3s", "duration_2m3s"),
        ("Bld4Floor3rd", "bld4_floor_3rd"), (" _-_ ", "_____"), ("a1b2c3d", "a_1b2c3d"), ("A//B%%2c", "a//b%%2c"),
        ("HTTP状态码404/502Error", "http_状态码404/502_error"), ("混合ABCWords与123数字456", "混合_abc_words_与123_数字456"),
        ("FROM CamelCase to snake/kebab-case", "from_camel_case_to_snake/kebab_case"), ("abc_123_def", "abc_123_def"),
        ("a", "a"), ("", ""),
    ])
    func `snakecase and kebabcase`(_ text: String, _ expected: String) throws {
        let data: [String: TemplateValue] = ["text": .string(text)]
        #expect(try render("{{ snakecase .text }}", data) == expected)
        let hyphens = String(expected.map { $0 == "_" ? "-" : $0 })
        #expect(try render("{{ kebabcase .text }}", data) == hyphens)
    }

    @Test(arguments: [
        ("http_server", "HttpServer"), ("_camel_case", "_CamelCase"), ("_complex__case_", "_Complex_Case_"),
        (" complex -case ", " Complex Case "), ("GOLANG_IS_GREAT", "GOLANGISGREAT"), ("a", "A"), ("好", "好"),
        ("FROM CamelCase to snake/kebab-case", "FROMCamelCaseToSnake/kebabCase"), ("", ""),
    ])
    func camelcase(_ text: String, _ expected: String) throws {
        #expect(try render("{{ camelcase .text }}", ["text": .string(text)]) == expected)
    }

    @Test(arguments: [
        Example(#"{{ swapcase "This Is A.Test" }} {{ initials "First Try" }}"#, "tHIS iS a.tEST FT"),
        Example(#"{{ untitle "First Try" }} {{ untitle "This Is A.Test" }}"#, "first try this is a.Test"),
        Example(#"{{ upper "straße" }} {{ lower "ÄB" }} {{ title "one two-three" }}"#, "STRAßE äb One Two-Three"),
        Example(#"{{ abbrev 5 "hello world" }} {{ abbrev 3 "hello" }} {{ abbrev 9 "hello" }}"#, "he... hello hello"),
        Example(
            #"{{ abbrevboth 5 10 "1234 5678 9123" }} {{ abbrevboth 1 6 "1234 5678" }} {{ abbrevboth -9 5 "123456" }}"#,
            "...5678... 1234 5678 12..."),
        Example(#"{{ wrap 5 "Hello World" }}|{{ wrapWith 5 "\t" "Hello World" }}"#, "Hello\nWorld|Hello\tWorld"),
        Example(
            #"{{ wrap 20 "Click here, http://commons.apache.org, to jump to the commons website" }}"#,
            "Click here,\nhttp://commons.apache.org,\nto jump to the\ncommons website"),
        Example(
            #"{{ wrapWith 11 "" "123456789_123456789_123456789_123456789_1234567890" }}"#,
            "123456789_1\n23456789_12\n3456789_123\n456789_1234\n567890"),
        Example(
            #"{{ wrap 11 "123456789_123456789_1" }} {{ wrapWith 10 "|" "BobManuelBob Bob" }}"#,
            "123456789_123456789_1 BobManuelB|ob Bob"),
        Example(#"{{ wrapWith 0 "|" "abc" }} {{ wrap 5 "" }}|"#, "a|b|c |"),
    ])
    func `letters and widths`(_ example: Example) throws {
        #expect(try render(example.text) == example.expected)
    }

    @Test(arguments: [
        Example(#"{{ sha1sum "abc" }}"#, "a9993e364706816aba3e25717850c26c9cd0d89d"),
        Example(#"{{ sha1sum "" }}"#, "da39a3ee5e6b4b0d3255bfef95601890afd80709"),
        // The second message of FIPS 180: its padding needs a block of its own.
        Example(
            #"{{ sha1sum "abcdbcdecdefdefgefghfghighijhijkijkljklmklmnlmnomnopnopq" }}"#,
            "84983e441c3bd26ebaae4aa1f95129e5e54670f1"),
        Example(#"{{ adler32sum "abc" }} {{ adler32sum "" }}"#, "38600999 1"),
        // RFC 4648, section 10.
        Example(
            #"{{ range list "" "f" "fo" "foo" "foob" "fooba" "foobar" }}{{ b32enc . }} {{ end }}"#,
            " MY====== MZXQ==== MZXW6=== MZXW6YQ= MZXW6YTB MZXW6YTBOI====== "),
        Example(
            #"{{ range list "MY======" "MZXW6YQ=" "MZXW6YTBOI======" }}{{ b32dec . }} {{ end }}"#, "f foob foobar "),
    ])
    func `codes and checksums`(_ example: Example) throws {
        #expect(try render(example.text) == example.expected)
    }

    @Test(arguments: [
        Example(#"{{ 3.4 | add1f }} {{ 3 | addf 1.5 2.2 }} {{ addf 0.1 0.2 }} {{ addf }}"#, "4.4 6.7 0.3 0"),
        Example(#"{{ 3 | subf 4.5 1 }} {{ subf 7.5 2 3 }} {{ subf 0.3 0.1 }}"#, "0.5 2.5 0.2"),
        Example(#"{{ 1.2 | mulf "2.4" 10 "4" }} {{ 2 | divf 5 4 }} {{ divf 10 2 4 }}"#, "115.2 0.625 1.25"),
        Example(#"{{ divf 1 3 }} {{ divf -2 3 }} {{ addf 1e300 1 }}"#, "0.3333333333333333 -0.6666666666666667 1e+300"),
        Example(#"{{ maxf 1 2.5 3 }} {{ minf 1.5 2 3 }}"#, "3 1.5"),
        Example(
            #"{{ seq 0 3 10 }}|{{ seq 3 3 2 }}|{{ seq 3 -3 2 }}|{{ seq }}|{{ seq -5 }}|{{ seq 0 }}|{{ seq 0 1 2 3 }}"#,
            "0 3 6 9||3||1 0 -1 -2 -3 -4 -5|1 0|"),
        Example(#"{{ slice (list 1 2 3) "1" 2.0 }} {{ hello }} {{ typeIsLike "int" 1 }}"#, "[2] Hello! true"),
        Example(
            #"{{ osBase "/foo/bar/baz" }} {{ osDir "/foo/bar" }} {{ osClean "/foo/bar/../baz" }} {{ osExt "/foo.bar" }} {{ osIsAbs "a" }}"#,
            "baz /foo /foo/baz .bar false"),
    ])
    func `numbers, lists and paths`(_ example: Example) throws {
        #expect(try render(example.text) == example.expected)
    }
}
