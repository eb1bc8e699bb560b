// YAML text → tree. Aliases and merge keys are expanded, up to a limit.
import YAML

struct SettingsText {
    /// Bytes of a config file.
    static let bytesMax = 256 << 10
    /// Bytes of a tree with its aliases expanded, where a value counts as its text and `valueBytes`.
    private static let expandedBytesMax = 8 << 20
    private static let valueBytes = 32
    /// Levels of lists and mappings.
    static let depthMax = 16
    /// Characters of a stranger's text in a message.
    static let shownMax = 60

    let file: String

    func tree(_ text: String) throws(SettingsError) -> SettingsNode {
        guard text.utf8.count <= Self.bytesMax else {
            throw error(1, 1, "the file is longer than \(Self.bytesMax) bytes.", "Is it the right file?")
        }
        let root: YAMLValue?
        do {
            root = try YAMLValue.parse(text)
        } catch { throw describe(error) }
        guard let root else { throw self.error(1, 1, "the file is empty.", "See cluster-config for examples.") }
        var budget = Self.expandedBytesMax
        return try convert(root, depth: 1, &budget)
    }

    private func convert(_ node: YAMLValue, depth: Int, _ budget: inout Int) throws(SettingsError) -> SettingsNode {
        let line = node.mark.line
        let column = node.mark.column
        guard depth <= Self.depthMax else { throw tooDeep(line, column) }
        try charge(node, to: &budget)
        switch node.content {
        case .scalar(let scalar):
            return SettingsNode(content: .scalar(scalar.text, isPlain: scalar.isPlain), line: line, column: column)
        case .sequence(let sequence):
            var items: [SettingsNode] = []
            for item in sequence { items.append(try convert(item, depth: depth + 1, &budget)) }
            return SettingsNode(content: .list(items), line: line, column: column)
        case .mapping(let mapping):
            return SettingsNode(
                content: .mapping(try pairs(mapping, depth: depth, &budget)), line: line, column: column)
        }
    }

    /// A mapping's own keys win over those of `<<`, and there the first one wins (yaml.org/type/merge.html).
    private func pairs(_ mapping: [(key: YAMLValue, value: YAMLValue)], depth: Int, _ budget: inout Int)
        throws(SettingsError) -> [SettingsPair]
    {
        var own: [SettingsPair] = []
        var merged: [SettingsPair] = []
        for (key, written) in mapping {
            let line = key.mark.line
            let column = key.mark.column
            guard let name = key.scalar else {
                throw error(line, column, "a key is a list or a mapping.", "Write it as `key: value`.")
            }
            try charge(key, to: &budget)
            let value = try convert(written, depth: depth + 1, &budget)
            guard name.text == "<<", name.isPlain else {
                own.append(SettingsPair(key: name.text, line: line, column: column, value: value))
                continue
            }
            let sources = if case .list(let items) = value.content { items } else { [value] }
            for source in sources {
                guard case .mapping(let pairs) = source.content else {
                    throw error(line, column, "`<<` merges mappings, not \(source.kind).", "Write `<<: *anchor`.")
                }
                merged += pairs
            }
        }
        var keys: Set<String> = []
        return (own + merged).filter { keys.insert($0.key).inserted }
    }

    private func charge(_ node: YAMLValue, to budget: inout Int) throws(SettingsError) {
        budget -= Self.valueBytes + (node.scalar?.text.utf8.count ?? 0)
        guard budget < 0 else { return }
        throw error(
            node.mark.line, node.mark.column, "aliases expand the file to more than \(Self.expandedBytesMax) bytes.",
            "Use fewer aliases within anchors.")
    }

    // MARK: Errors

    private func tooDeep(_ line: Int, _ column: Int) -> SettingsError {
        error(line, column, "lists and mappings are nested deeper than \(Self.depthMax) levels.", nil)
    }

    private func describe(_ problem: YAMLError) -> SettingsError {
        let hint = "Colons and dashes are followed by a space; a value with special characters goes in quotes."
        switch problem {
        case .syntax(let problem, let mark): return error(mark.line, mark.column, "invalid YAML: \(problem).", hint)
        case .duplicateKeys(let duplicates, let mark):
            let key = duplicates.map { "`\($0)`" }.sorted().joined(separator: ", ")
            return error(mark.line, mark.column, "the key \(key) is set twice.", "Keep one of the two.")
        case .character(let problem, _): return error(1, 1, "invalid YAML: \(problem).", hint)
        case .tooDeep(let mark): return tooDeep(mark.line, mark.column)
        case .outOfMemory: return error(1, 1, "this file can't be read as YAML.", hint)
        }
    }

    func error(_ line: Int, _ column: Int, _ problem: String, _ hint: String?) -> SettingsError {
        SettingsError(file: file, line: line, column: column, problem: problem, hint: hint)
    }

    /// A text of the file in a message: short, and nothing that a terminal obeys.
    static func shown(_ text: String) -> String {
        let safe = text.unicodeScalars.prefix(shownMax).map { scalar -> Unicode.Scalar in
            scalar.value < 0x20 || (0x7F...0x9F).contains(scalar.value) ? "?" : scalar
        }
        let cut = text.unicodeScalars.count > shownMax ? "…" : ""
        return String(String.UnicodeScalarView(safe)) + cut
    }
}
