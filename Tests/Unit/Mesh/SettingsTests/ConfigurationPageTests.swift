// The manual's configuration reference is generated from the tables of keys.
import Foundation
import Settings
import Testing

@Suite struct `The configuration reference` {
    private static let file = ExampleConfig.folder.deletingLastPathComponent()
        .appendingPathComponent("Sources/weft/Documentation.docc/Configuration.md")

    /// The text above this line is written by hand.
    private static let marker = "<!-- Generated from here on. -->\n"

    /// `WEFT_WRITE_EXAMPLES=1 swift test` regenerates the page.
    @Test func `lists every key with its description`() throws {
        let page = try String(decoding: Data(contentsOf: Self.file), as: UTF8.self)
        let marker = try #require(page.range(of: Self.marker))
        let tables = Self.section("node.yaml", KeyTable.node) + Self.section("mesh.yaml", KeyTable.client)
        let expected = String(page[..<marker.upperBound]) + tables
        if ProcessInfo.processInfo.environment["WEFT_WRITE_EXAMPLES"] != nil {
            try Data(expected.utf8).write(to: Self.file)
        }
        let found = try String(decoding: Data(contentsOf: Self.file), as: UTF8.self)
        #expect(found == expected, "Configuration.md is out of date: run this test with WEFT_WRITE_EXAMPLES=1")
    }

    private static func section(_ title: String, _ table: KeyTable) -> String {
        var text = "\n## \(title)\n\n| Key | Example | Description |\n|---|---|---|\n"
        for key in table.keys {
            let example = key.example.isEmpty ? "" : "`\(key.example)`"
            text += "| `\(key.path)` | \(example) | \(escaped(key.text)) |\n"
        }
        return text
    }

    /// Outside code spans, Markdown reads the stars of a repo pattern as emphasis.
    private static func escaped(_ text: String) -> String {
        var parts: [String] = text.components(separatedBy: "`")
        for index in stride(from: 0, to: parts.count, by: 2) {
            parts[index] = parts[index].replacingOccurrences(of: "*", with: "\\*")
        }
        return parts.joined(separator: "`").replacingOccurrences(of: "|", with: "\\|")
    }
}
