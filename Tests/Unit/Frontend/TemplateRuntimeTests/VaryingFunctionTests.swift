// The clock, randomness and DNS in templates, and the warning that they defeat the cache.
import Foundation
import TemplateRuntime
import Templates
import TestSupport
import Testing

@Suite struct `Varying functions` {
    @Test(arguments: [
        (#"now | date "2006-01-02 15:04""#, "2024-02-29 12:00"), ("now | unixEpoch", "1709208000"),
        ("now.UnixMilli", "1709208000600"), ("now.UnixMicro", "1709208000600000"),
        ("now.UnixNano", "1709208000600000000"), (#"now | dateModify "-24h" | htmlDate"#, "2024-02-28"),
        (#"date "2006" "1560458379""#, "2024"), ("ago 1709207880", "2m1s"), ("ago 1709208010", "-9s"),
        ("ago now", "0s"), (#"ago "x""#, "0s"), ("ago -99999999999", "2562047h47m16.854775807s"),
        (#"toDate "2006" "2021" | durationRound"#, "3y"),
    ])
    func `read the host's clock`(_ action: String, _ expected: String) throws {
        let (text, warnings) = try rendered("{{ \(action) }}")
        #expect(text == expected)
        #expect(!warnings.isEmpty)
    }

    @Test(arguments: [
        ("randAlpha", 52, "A", "z"), ("randAlphaNum", 62, "0", "z"), ("randNumeric", 10, "0", "9"),
        ("randAscii", 95, " ", "~"),
    ])
    func `draw from the whole alphabet`(_ name: String, _ count: Int, _ first: String, _ last: String) throws {
        let text = try render("{{ \(name) 2000 }}")
        let letters = Set(text.map(String.init)).sorted()
        #expect(text.count == 2000)
        #expect(letters.count == count && letters.first == first && letters.last == last)
        #expect(name == "randAscii" || text.allSatisfy { $0.isLetter || $0.isNumber })
        #expect(try render("{{ \(name) 0 }}{{ \(name) -1 }}") == "")
    }

    @Test func `give numbers, bytes, permutations and addresses`() throws {
        func values(_ action: String) throws -> Set<Substring> {
            Set(try render("{{ range 60 }}{{ \(action) }} {{ end }}").split(separator: " "))
        }
        #expect(try values("randInt -1 2") == ["-1", "0", "1"])
        #expect(try values("randInt -9223372036854775807 9223372036854775807").count == 60)
        #expect(try values(#"shuffle "aéc""#) == ["aéc", "acé", "éac", "éca", "caé", "céa"])
        #expect(try values(#"getHostByName "pair""#) == ["192.0.2.1", "2001:db8::1"])
        #expect(
            try values("randBytes 11").compactMap { Data(base64Encoded: String($0))?.count }
                == Array(repeating: 11, count: 60))
        let uuid = try Regex("[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}")
        #expect(try values("uuidv4").count { $0.wholeMatch(of: uuid) != nil } == 60)
    }

    @Test(arguments: [
        ("randInt 3 3", "must be less than"), ("randBytes -1", "must not be negative"),
        ("randAlpha 9223372036854775807", "steps"), ("randBytes 9223372036854775807", "steps"),
        (#"getHostByName "none""#, #""none" has no address"#), ("now 1", "takes 0 arguments"),
        ("unixEpoch nil", "must be a time"),
    ])
    func `reject bad arguments`(_ action: String, _ message: String) {
        #expect(problem("{{ \(action) }}").contains(message), "\(problem("{{ \(action) }}"))")
    }

    @Test func `warn once each, at the first call`() throws {
        let warnings = try rendered(
            """
            {{ if false }}{{ now }}{{ randInt 0 9 }}{{ end }}{{ or 1 now }}
            {{ range 3 }}{{ include "id" . }}{{ end }}{{ uuidv4 }}
              {{ now | date "2006" }}{{ now }}
            {{ date "2006" "1" }}
            """
        ).warnings
        let starts = [
            ".werf/id.tmpl:2:4: the result of `uuidv4` can change", "werf.yaml:3:6: the result of `now` can change",
            "werf.yaml:4:4: `date` takes the current time for an argument of type string",
        ]
        #expect(warnings.count == starts.count, "\(warnings)")
        for (warning, start) in zip(warnings, starts) {
            #expect(warning.hasPrefix(start) && warning.contains("defeats the cache"), "\(warning)")
        }
    }

    @Test(arguments: [
        "randAlpha 1", "randAlphaNum 1", "randAscii 1", "randNumeric 1", "randBytes 1", "randInt 0 2", #"shuffle "ab""#,
        #"getHostByName "pair""#, #"bcrypt "p""#, #"htpasswd "u" "p""#, #"encryptAES "k" "t""#,
        #"genPrivateKey "ecdsa""#, #"genCAWithKey "ca" 1 .key"#, #"genSelfSignedCertWithKey "a" nil nil 1 .key"#,
    ])
    func `are named by their warning`(_ action: String) throws {
        let key = try render(#"{{ genPrivateKey "ed25519" }}"#)
        let warnings = try rendered("{{ \(action) }}", ["key": key]).warnings
        #expect(warnings.map { $0.contains("`\(action.prefix { $0 != " " })`") } == [true])
    }

    @Test func `that are slow reach the step limit after a few calls`() throws {
        var limits = TemplateLimits()
        limits.steps = 250_000
        for action in [#"bcrypt "p""#, #"getHostByName "pair""#, #"genPrivateKey "rsa""#, #"genPrivateKey "ecdsa""#] {
            let error = #expect(throws: TemplateError.self) {
                try rendered("{{ range 20 }}{{ \(action) }}{{ end }}", limits: limits)
            }
            #expect(error?.problem.contains("steps") == true)
        }
    }

    @Test(.tags(.io)) func `use this host's clock, randomness and resolver`() throws {
        let host = SystemTemplateHost()
        let fields = try rendered(
            #"{{ now.Year }} {{ uuidv4 }} {{ uuidv4 }} {{ getHostByName "localhost" }}"#, host: host
        )
        .text.split(separator: " ")
        #expect(try #require(Int(fields[0])) >= 2025)
        #expect(fields[1] != fields[2])
        #expect(["127.0.0.1", "::1"].contains(fields[3]))
        #expect(problem(#"{{ getHostByName "localhost\x00" }}"#, host: host).contains("is not a host name"))
    }
}
