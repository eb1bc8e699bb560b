// Compares weft's tables with the names that werf, BuildKit and buildx define (Testing.md#settings-of-other-tools).
import Foundation
import SettingTables
import Testing

@testable import BuildKitServer
@testable import DockerFlags
@testable import DockerOutputs
@testable import DockerfileStages
@testable import Registry
@testable import WerfFlags
@testable import weft

@Suite struct `The settings of other tools` {
    private static let tables = [
        "build-arguments": BuildArgumentTable.table, "buildx-variables": DockerVariableTable.table,
        "frontend-options": FrontendRequest.table, "hosts-toml-keys": HostsTOML.keys,
        "output-attributes": OutputAttributeTable.table, "registries-conf-keys": RegistriesConf.keys,
    ]

    private func lines(_ list: String) throws -> [Substring] {
        let file = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Inputs/settings/\(list).txt")
        return try String(contentsOf: file, encoding: .utf8).split(separator: "\n").filter { !$0.hasPrefix("#") }
    }

    private func names(_ list: String) throws -> [String] {
        let names = try lines(list).flatMap { $0.split(separator: " ") }.map(String.init)
        try #require(names.count > 5)
        return names
    }

    private func refusal(_ line: String, _ environment: [String: String] = [:]) -> String? {
        let words = line.split(separator: " ").map { $0 == "''" ? "" : String($0) }
        do { _ = try CommandLineReader(environment: environment).read(words) } catch { return "\(error)" }
        return nil
    }

    @Test(arguments: tables.keys.sorted()) func `each have a row`(list: String) throws {
        #expect(try names(list).filter { Self.tables[list]?.treatment(of: $0) == nil } == [])
    }

    @Test func `have a row for each flag of buildx`() throws {
        #expect(try Set(names("buildx-flags")).subtracting(DockerFlagTable.rows.map(\.name)) == [])
    }

    @Test func `have a row for each flag of each command of werf`() throws {
        var command: WerfCommands = []
        var missing: [String] = []
        for line in try lines("werf-flags") {
            guard !line.hasPrefix("[") else {
                command = .named(String(line.dropFirst().dropLast()))
                continue
            }
            let rows = WerfFlagTable.rows.filter { !$0.commands.isDisjoint(with: command) }
            missing += line.split(separator: " ").filter { name in !rows.contains { $0.isNamed(String(name)) } }
                .map { "\(WerfCommands.paths[command.rawValue.trailingZeroBitCount]) \($0)" }
        }
        #expect(missing == [])
    }

    @Test func `have a row for each variable of werf`() throws {
        let flags = WerfFlagTable.rows.map(\.environment) + BuildCommand.environment
        let missing = try names("werf-variables").filter { name in
            WerfVariableTable.table.treatment(of: name) == nil && WerfVariableTable.backends.treatment(of: name) == nil
                && !flags.contains {
                    $0.names.contains(name) || $0.kind.isFamily && $0.names.contains(String(name.dropLast(2)))
                }
        }
        #expect(missing == [])
    }

    @Test func `take the row of the name, or else of the longest prefix`() {
        let table = SettingTable(done: "a* abc", harmless: "ab*", refused: ["b\nc": "advice"])
        #expect(
            ["a", "abd", "abc", "c", "d"].map(table.treatment) == [
                .done, .harmless, .done, .refused(advice: "advice"), nil,
            ])
        #expect(["a", "b", "d"].map { table.refusal(of: $0, unknown: "unknown") } == [nil, "advice", "unknown"])
    }

    @Test(arguments: [
        ("build", "WEFT_NO_CACHE", "is WERF_NO_CACHE"), ("export", "WEFT_REPO", "is WERF_REPO"),
        ("build", "WEFT_CACHE_TO_1", "is WERF_CACHE_TO_1"), ("build", "WERF_MESH", "is WEFT_MESH"),
        ("run app", "WERF_BUILDAH_ULIMIT", "ulimit"),
        ("docker build .", "WERF_NO_CACHE", "pass --no-cache"),
        ("docker build .", "WERF_PLATFORM", "pass --platform"), ("docker build .", "BUILDX_GIT_LABELS", "--label"),
        ("docker build .", "EXPERIMENTAL_BUILDKIT_SOURCE_POLICY", "no policies"),
        ("build --repo ''", "WERF_REPO", "is empty"),
    ])
    func `are refused as variables that would have no effect`(line: String, name: String, advice: String) {
        #expect(refusal(line, [name: "1"]).map { $0.contains(name) && $0.contains(advice) } == true)
        #expect(refusal(line, [name: ""]) == nil)
    }

    @Test func `pass as variables of other programs, and beside their flag`() {
        let others = [
            "WEFT_HOME": "/opt", "WEFT_PORT": "tcp://a", "WEFT_DEBUG": "1", "WERF_VERSION": "2", "WERF_REPO": "r",
        ]
        #expect(refusal("build", others) == nil && refusal("docker build .", others) == nil)
        #expect(refusal("docker build --no-cache .", ["WERF_NO_CACHE": "1", "BUILDX_GIT_LABELS": "0"]) == nil)
    }

    @Test(arguments: [
        "build --repo a --repo b", "export --final-repo a --final-repo b", "build --env a --env ''",
        "build --add-custom-tag ''", "export --tag ''", "export --add-custom-tag a",
    ])
    func `are refused as flags whose value would be dropped`(line: String) throws {
        #expect(refusal(line)?.contains(try #require(line.split(separator: " ").dropFirst().first)) == true)
    }

    @Test func `name several final repos for a build alone`() throws {
        let environment = [
            "WERF_FINAL_REPO_1": "c", "WERF_FINAL_REPO_10": "b", "WERF_FINAL_REPO": "a", "WERF_FINAL_REPO_X": "x",
        ]
        let reader = CommandLineReader(environment: environment)
        #expect(try reader.read(["build"]).arguments.dropFirst() == ["a", "b", "c"].map { "--final-repo=" + $0 }[...])
        #expect(try reader.read(["build", "--final-repo=d"]).arguments == ["build", "--final-repo=d"])
        #expect(refusal("export", environment)?.contains("several final repos") == true)
        #expect(refusal("export --final-repo d", environment) == nil)
        let cleanup = try reader.read(["cleanup"])
        #expect(cleanup.arguments == ["cleanup", "--final-repo=a"] && cleanup.warnings.count == 2)
    }

    @Test func `may repeat a flag that names no destination, or the same one`() {
        #expect(refusal("build --repo a --repo a --env a --env b --final-repo ''") == nil)
    }

    @Test func `are read from the variable of a list without a suffix, and from any that is true`() throws {
        let environment = [
            "WERF_ADD_CUSTOM_TAG": "a", "WERF_ADD_CUSTOM_TAG_1": "b", "WERF_CHECK_BUILT_IMAGES": "false",
            "WERF_REQUIRE_BUILT_IMAGES": "true",
        ]
        #expect(
            try CommandLineReader(environment: environment).read(["build"]).arguments == [
                "build", "--require-built-images", "--add-custom-tag=a", "--add-custom-tag=b",
            ])
    }
}
