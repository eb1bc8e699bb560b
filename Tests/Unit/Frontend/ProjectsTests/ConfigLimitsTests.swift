// Each limit that `--config-limit-factor` raises names that flag, and is raised by it.
import Projects
import TestSupport
import Testing

@Suite struct `Limits of a configuration` {
    private static let hint = "raise --config-limit-factor (now 1)."

    private func check(_ text: String, _ files: [String: String] = [:], stops expected: String) throws {
        let stopped = problem(text, files)
        #expect(stopped.contains(expected) && stopped.contains(Self.hint), "\(stopped.prefix(300))")
        let doubled = try #require(ConfigLimits(factor: 2))
        #expect(try read(text, files) { $0.limits = doubled }.name == "shop")
    }

    @Test(.tags(.slow)) func `cover files and globs`() throws {
        let (large, small) = (String(repeating: "x", count: 33 << 20), String(repeating: "x", count: 26 << 20))
        try check(#"{{ $_ := values (.Files.Glob "f") }}"# + meta, ["f": large], stops: "longer than 33554432 bytes")
        let files = Dictionary(uniqueKeysWithValues: (1...5).map { ("f\($0)", small) })
        try check(#"{{ $_ := values (.Files.Glob "f*") }}"# + meta, files, stops: "total more than 134217728 bytes")
    }

    @Test func `cover strings and steps`() throws {
        try check(#"{{ $_ := repeat 20000000 "x" }}"# + meta, stops: "longer than 16777216 bytes")
        let globs = #"{{ range 9000 }}{{ $_ := $.Files.Glob (print .) }}{{ end }}"#
        try check(globs + meta, stops: "steps")
    }

    @Test func `charge a repeated lookup once`() throws {
        #expect(try read(#"{{ range 9000 }}{{ $_ := $.Files.Glob "a" }}{{ end }}"# + meta).name == "shop")
    }

    private static func aliases(_ count: Int) -> String {
        "a: &a [\(String(repeating: "x,", count: 1000))]\nb: [\(String(repeating: "*a,", count: count))]\n"
    }

    @Test(.tags(.slow)) func `cover YAML values`() throws {
        try check(#"{{ $_ := .Files.Get "f" | fromYaml }}"# + meta, ["f": Self.aliases(201)], stops: "200000 values")
        let section = "image: a\ndockerfile: D\n" + Self.aliases(190) + "---\n"
        // Before the meta section, the keys of these sections are not checked yet.
        let stopped = problem(String(repeating: section, count: 11) + meta)
        #expect(stopped.contains("the file expands to more than 2000000 values") && stopped.contains(Self.hint))
    }

    @Test func `take no factor that could overflow`() {
        #expect([0, -1, 1001, .max].allSatisfy { ConfigLimits(factor: $0) == nil })
    }
}
