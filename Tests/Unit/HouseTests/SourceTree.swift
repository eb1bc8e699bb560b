// The repository's own files, as tests about the code read them.
import Foundation
import TestSupport

/// One file of Swift or C.
struct SourceFile: CustomStringConvertible {
    /// The modules of Sources that belong to no group: the command line, and the executable that starts it.
    static let ungrouped = ["weft", "WeftMain"]

    /// Relative to the repository.
    let path: String
    let lines: [String]
    /// The lines without comments and texts, numbered from 1.
    let code: [(number: Int, text: String)]
    /// Modules that the file imports.
    let imports: [String]

    init(path: String, lines: [String]) {
        self.path = path
        self.lines = lines
        code = Self.code(of: lines)
        imports = Self.imports(in: code)
    }

    var description: String { path }
    var name: String { path.split(separator: "/").last.map(String.init) ?? path }
    /// `Git` of `Sources/Content/Git/Commit.swift`, `GitTests` of `Tests/Unit/Content/GitTests/Clones.swift`.
    var module: String { pathInGroup.split(separator: "/").first.map(String.init) ?? "" }
    /// `Content` of `Sources/Content/Git/Commit.swift`; `weft` for the executable.
    var group: String { path.split(separator: "/").dropFirst().first.map(String.init) ?? "" }
    /// The path from the module's directory on.
    var pathInGroup: String {
        let parts = path.split(separator: "/").dropFirst()
        if path.hasPrefix("Tests/Unit/") { return parts.drop { !$0.hasSuffix("Tests") }.joined(separator: "/") }
        let isGrouped =
            path.hasPrefix("Sources/") ? !Self.ungrouped.contains(group) : ["Simulation", "Support"].contains(group)
        return parts.dropFirst(isGrouped ? 1 : 0).joined(separator: "/")
    }
    var isSwift: Bool { path.hasSuffix(".swift") }

    private static func code(of lines: [String]) -> [(number: Int, text: String)] {
        var isInText = false
        return lines.enumerated().compactMap { number, line in
            let wasInText = isInText
            if line.components(separatedBy: "\"\"\"").count.isMultiple(of: 2) { isInText.toggle() }
            guard !wasInText else { return nil }
            return (number + 1, Self.withoutTextsAndComments(line))
        }
    }

    private static func withoutTextsAndComments(_ line: String) -> String {
        var kept = ""
        var isInText = false
        var previous: Character = " "
        for character in line {
            if character == "\"", previous != "\\" { isInText.toggle() }
            if !isInText, character == "/", previous == "/" { return String(kept.dropLast()) }
            if !isInText { kept.append(character) }
            previous = previous == "\\" && character == "\\" ? " " : character
        }
        return kept
    }

    private static func imports(in code: [(number: Int, text: String)]) -> [String] {
        code.compactMap { line in
            var words = line.text.split(separator: " ")
            while let first = words.first, first.hasPrefix("@") || ["package", "internal", "private"].contains(first) {
                words.removeFirst()
            }
            guard words.first == "import", words.count > 1 else { return nil }
            return words.last.map(String.init)
        }
    }
}

enum SourceTree {
    static let root = URL(filePath: SourceRoot.path)
    static let sources = files("Sources")
    static let tests = files("Tests")
    static let manifest = text("Package.swift")

    static func text(_ path: String) -> String {
        (try? String(contentsOf: root.appending(path: path), encoding: .utf8)) ?? ""
    }

    private static func files(_ folder: String) -> [SourceFile] {
        let walk = FileManager.default.enumerator(atPath: root.appending(path: folder).path)
        let paths = (walk?.allObjects as? [String] ?? []).sorted()
        return paths.filter { path in
            [".swift", ".c", ".h"].contains { path.hasSuffix($0) } && !path.contains("/Inputs/")
        }
        .map { path in
            let text = text(folder + "/" + path)
            return SourceFile(path: folder + "/" + path, lines: text.components(separatedBy: "\n"))
        }
    }
}
