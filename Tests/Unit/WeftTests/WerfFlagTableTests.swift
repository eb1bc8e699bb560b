// Walks the table of werf's flags: each command, flag, alias and variable.
import ArgumentParser
import Testing

@testable import WerfFlags
@testable import weft

@Suite struct `The table of werf's flags` {
    private static let operands = [
        "run": ["app"], "managed-images add": ["app"], "managed-images rm": ["app"], "includes get-file": ["f"],
        "ci-env": ["gitlab"], "slugify": ["--format=tag", "text"],
    ]
    private static let values = [
        "--log-color-mode": "off", "--filter": "source=a", "--backend-network": "host", "--format": "ns",
        "--docker-options": "--user=7",
    ]
    /// `synchronization` parses these, and warns or refuses when it runs (werf_flags.py).
    private static let reportedLater = [
        "--ttl", "--local-stages-storage-cache-base-dir", "--kubernetes-namespace-prefix", "--kubernetes",
    ]

    private func rows(_ path: String, _ treatment: WerfFlag.Treatment? = nil) -> [WerfFlag] {
        WerfFlagTable.rows.filter { row in
            let seen = Self.reportedLater.contains(row.name) ? .works : row.treatment
            return row.commands.contains(.named(path)) && seen == treatment ?? seen
        }
    }

    /// A value other than the default.
    private func value(_ flag: WerfFlag) -> String {
        Self.values[flag.name] ?? (flag.kind.takesValue ? "7" : flag.kind == .isSet ? "true" : "false")
    }

    private func spellings(_ flag: WerfFlag) -> [[String]] {
        ([flag.name] + flag.aliases).flatMap { name -> [[String]] in
            let apart = flag.kind.takesValue ? [[name, value(flag)]] : flag.kind == .isSet ? [[name]] : []
            return [[name + "=" + value(flag)]] + apart
        }
    }

    private func variables(_ flag: WerfFlag) -> [String] {
        flag.environment.names.map { flag.kind == .list ? $0 + "_X" : $0 }
    }

    private func read(_ path: String, _ words: [String] = [], _ environment: [String: String] = [:]) throws
        -> FlagResolver.Outcome
    {
        let line = path.split(separator: " ").map(String.init) + Self.operands[path, default: []] + words
        return try CommandLineReader(environment: environment).read(line)
    }

    @Test(arguments: WerfCommands.paths)
    func `has no flag twice`(path: String) {
        let names = rows(path).flatMap { [$0.name] + $0.aliases }
        #expect(Set(names).count == names.count)
    }

    @Test(arguments: WerfCommands.paths)
    func `gives a flag that works to the command, by each name and variable`(path: String) throws {
        // All at once, as the parser of a debug build takes 0.1 s.
        let all = try read(path, rows(path, .works).flatMap { spellings($0)[0] })
        #expect(all.warnings == [])
        #expect(throws: Never.self) { try Weft.parseAsRoot(all.arguments) }
        for flag in rows(path, .works) {
            let bare = flag.kind == .isSet ? flag.name : "--no-" + flag.name.dropFirst(2)
            let expected = flag.kind.takesValue ? flag.name + "=" + value(flag) : bare
            for words in spellings(flag) {
                #expect(try read(path, words).arguments.joined(separator: "=").hasSuffix(expected), "\(words)")
            }
            for name in variables(flag) {
                #expect(try read(path, [], [name: value(flag)]).arguments.contains(expected), "\(name)")
            }
        }
    }

    @Test(arguments: WerfCommands.paths)
    func `drops an ignored flag with a warning`(path: String) throws {
        let plain = try read(path).arguments
        for flag in rows(path, .ignored) {
            for words in spellings(flag) {
                let outcome = try read(path, words)
                #expect(outcome.arguments == plain, "\(words)")
                #expect(outcome.warnings.map { $0.hasPrefix(flag.name + " has no effect") } == [true], "\(words)")
            }
            for name in variables(flag) {
                let outcome = try read(path, [], [name: value(flag)])
                #expect(outcome.arguments == plain, "\(name)")
                #expect(outcome.warnings.contains { $0.hasSuffix(name) } != WerfFlagTable.isJobWide(flag), "\(name)")
            }
        }
    }

    @Test(arguments: WerfCommands.paths)
    func `refuses a flag by name`(path: String) throws {
        for flag in rows(path, .refused) {
            for words in spellings(flag) {
                let error = try #require(throws: (any Error).self) { try read(path, words) }
                #expect("\(error)".hasPrefix(flag.name + " is a flag of werf"))
            }
            for name in variables(flag) {
                let error = try #require(throws: (any Error).self) { try read(path, [], [name: value(flag)]) }
                #expect("\(error)".hasPrefix(name + ": "))
                guard !flag.kind.takesValue else { continue }
                #expect(try read(path, [flag.name + "=false"], [name: "1"]).arguments == read(path).arguments)
            }
        }
    }

    @Test(arguments: WerfCommands.paths)
    func `lets a command pass the variables of other commands`(path: String) throws {
        var environment = ["WERF_INTROSPECT_ERROR": "1", "WERF_SET_X": "a=b", "WERF_RELEASE": "r"]
        for flag in WerfFlagTable.rows { for name in variables(flag) { environment[name] = value(flag) } }
        for name in rows(path).flatMap(variables) { environment[name] = nil }
        let required = rows(path).contains { $0.name == "--from" } ? ["--from=a", "--to=b"] : []
        let outcome = try read(path, required, environment)
        #expect(outcome.warnings == [])
        #expect(throws: Never.self) { try Weft.parseAsRoot(outcome.arguments) }
    }
}
