// Counts the lines of code of each type, with those of all its extensions.

/// Declarations are found by their indentation, which `swift format` enforces. Blank lines and comments do not count. A
/// nested type counts for itself, and code outside of any type for its file.
enum TypeSizes {
    private static let kinds: Set<Substring> = ["struct", "class", "enum", "actor", "protocol", "extension"]
    private static let modifiers: Set<Substring> = [
        "package", "internal", "fileprivate", "private", "final", "indirect", "nonisolated", "distributed",
    ]

    /// By `Module.Type.Nested`, or by the path of a file. An extension counts for the module that declares its type.
    static func of(_ files: [SourceFile]) -> [String: Int] {
        let scans = files.map { (file: $0, result: scan($0)) }
        let declared = Set(scans.flatMap { file, result in result.declared.map { "\(file.module).\($0)" } })
        var sizes: [String: Int] = [:]
        for (file, result) in scans {
            for (type, count) in result.counts {
                let names = ([file.module] + file.imports).map { "\($0).\(type)" }
                sizes[type.isEmpty ? file.path : names.first(where: declared.contains) ?? names[0], default: 0] += count
            }
        }
        return sizes
    }

    /// The empty name counts the lines outside of any type.
    private static func scan(_ file: SourceFile) -> (counts: [String: Int], declared: [String]) {
        var counts: [String: Int] = [:]
        var declared: [String] = []
        var enclosing: [(name: String, indentation: Int)] = []
        for (_, text) in file.code {
            let words = text.split(separator: " ")
            guard let last = words.last else { continue }
            let indentation = text.prefix { $0 == " " }.count
            if file.isSwift, let (kind, name) = declaration(words) {
                let qualified = enclosing.last.map { "\($0.name).\(name)" } ?? name
                enclosing.append((qualified, indentation))
                if kind != "extension" { declared.append(qualified) }
            }
            counts[enclosing.last?.name ?? "", default: 0] += 1
            if enclosing.last?.indentation == indentation, last.hasSuffix("}") { enclosing.removeLast() }
        }
        return (counts, declared)
    }

    private static func declaration(_ words: [Substring]) -> (kind: Substring, name: String)? {
        let rest = words.drop { $0.hasPrefix("@") || modifiers.contains($0) }
        guard let kind = rest.first, kinds.contains(kind), let name = rest.dropFirst().first,
            !["func", "var", "let"].contains(name)
        else { return nil }
        return (kind, String(name.prefix { !":<".contains($0) }))
    }
}
