// Text → tree, with merge keys resolved; bounded, because anchors can make a small text expand without end.
import YAML

struct YAMLComposer {
    /// Levels of lists and mappings.
    static let maximumDepth = 128

    let source: ConfigSource
    /// Lines before the text that is parsed.
    let firstLine: Int
    /// Takes the first document, and the last value of a repeated key, where a strict reading fails.
    let isLenient: Bool
    /// Nodes so far, aliases counted each time they are used.
    private(set) var values = 0
    /// What a lenient reading left out.
    private(set) var warnings: [ConfigError] = []

    init(source: ConfigSource, firstLine: Int = 1, isLenient: Bool = false) {
        self.source = source
        self.firstLine = firstLine
        self.isLenient = isLenient
    }

    /// The tree of one document; nil when it holds nothing but blanks and comments.
    mutating func compose(_ text: String) throws(ConfigError) -> YAMLNode? {
        let limits = source.limits
        guard text.utf8.count <= limits.documentBytes else {
            throw source.error(
                firstLine, "the YAML text is longer than \(limits.documentBytes) bytes.", hint: limits.hint)
        }
        let root: YAMLValue?
        let ignored: [YAMLValue.Ignored]
        do {
            (root, ignored) = isLenient ? try YAMLValue.parseLeniently(text) : (try YAMLValue.parse(text), [])
        } catch {
            throw describe(error)
        }
        warnings = ignored.map(describe)
        guard let root else { return nil }
        return try convert(root, depth: 1)
    }

    // MARK: Conversion

    private mutating func convert(_ node: YAMLValue, depth: Int) throws(ConfigError) -> YAMLNode {
        let line = firstLine - 1 + node.mark.line
        let column = node.mark.column
        values += 1
        guard values <= source.limits.documentValues else {
            let problem = "the document expands to more than \(source.limits.documentValues) values."
            throw source.error(line, column, problem, hint: source.limits.hint)
        }
        guard depth <= Self.maximumDepth else { throw tooDeep(line, column) }
        switch node.content {
        case .scalar(let scalar):
            let value = YAMLScalar(text: scalar.text, plain: scalar.isPlain, tag: scalar.tag)
            return YAMLNode(content: .scalar(value), line: line, column: column)
        case .sequence(let sequence):
            var items: [YAMLNode] = []
            items.reserveCapacity(sequence.count)
            for item in sequence { items.append(try convert(item, depth: depth + 1)) }
            return YAMLNode(content: .sequence(items), line: line, column: column)
        case .mapping(let mapping):
            let pairs = try convert(mapping, line: line, column: column, depth: depth)
            return YAMLNode(content: .mapping(pairs), line: line, column: column)
        }
    }

    private mutating func convert(
        _ mapping: [(key: YAMLValue, value: YAMLValue)], line: Int, column: Int, depth: Int
    ) throws(ConfigError) -> [YAMLPair] {
        var pairs: [YAMLPair] = []
        var merged: [YAMLPair] = []
        var seen = Set<String>(minimumCapacity: mapping.count)
        pairs.reserveCapacity(mapping.count)
        for (key, value) in mapping {
            let place = (line: firstLine - 1 + key.mark.line, column: key.mark.column)
            guard let scalar = key.scalar else {
                throw source.error(place.line, place.column, "a key must be a scalar, not a list or a mapping.")
            }
            let converted = try convert(value, depth: depth + 1)
            if scalar.text == "<<", scalar.isPlain {
                // Only a lenient reading has several: the later one wins.
                merged = try mergedPairs(of: converted) + merged
                continue
            }
            guard seen.insert(scalar.text).inserted else {
                throw source.error(place.line, place.column, "the key `\(scalar.text)` is set twice.")
            }
            pairs.append(
                YAMLPair(
                    key: scalar.text, isKeyPlain: scalar.isPlain, keyLine: place.line, keyColumn: place.column,
                    value: converted))
        }
        for pair in merged where seen.insert(pair.key).inserted { pairs.append(pair) }
        return pairs
    }

    private mutating func mergedPairs(of node: YAMLNode) throws(ConfigError) -> [YAMLPair] {
        var merged: [YAMLPair] = []
        switch node.content {
        case .mapping(let pairs): merged = pairs
        case .sequence(let items):
            for item in items {
                guard let pairs = item.pairs else {
                    throw source.error(node, "`<<` merges mappings only, and this list contains \(item.kind).")
                }
                merged += pairs
            }
        case .scalar: throw source.error(node, "`<<` merges mappings only, and this is \(node.kind).")
        }
        values += merged.count
        return merged
    }

    // MARK: Errors

    private func tooDeep(_ line: Int, _ column: Int) -> ConfigError {
        source.error(line, column, "lists and mappings are nested deeper than \(Self.maximumDepth) levels.")
    }

    private func describe(_ ignored: YAMLValue.Ignored) -> ConfigError {
        switch ignored {
        case .repeatedKey(let key, let mark):
            source.error(
                firstLine - 1 + mark.line, mark.column, "the key `\(key)` is set again below; this value is ignored.")
        case .laterDocuments(let mark):
            source.error(firstLine - 1 + mark.line, "only the first document is read; the rest is ignored.")
        }
    }

    private func describe(_ error: YAMLError) -> ConfigError {
        switch error {
        case .syntax(let problem, let mark):
            return source.error(firstLine - 1 + mark.line, mark.column, "invalid YAML: \(problem).")
        case .duplicateKeys(let duplicates, let mark):
            let keys = duplicates.map { "`\($0)`" }.joined(separator: ", ")
            let problem = duplicates.count == 1 ? "the key \(keys) is set twice." : "the keys \(keys) are set twice."
            let advice = keys == "`<<`" ? " Merge several with one: `<<: [*one, *other]`." : ""
            return source.error(firstLine - 1 + mark.line, mark.column, problem + advice)
        case .character(let problem, let line):
            return source.error(firstLine - 1 + line, "invalid YAML: \(problem).")
        case .tooDeep(let mark): return tooDeep(firstLine - 1 + mark.line, mark.column)
        case .outOfMemory:
            return source.error(firstLine, "can't parse the YAML: it is nested too deeply or too large.")
        }
    }
}

extension String {
    var trimmed: String {
        let isBlank = { (character: Character) in character.isWhitespace }
        return String(drop(while: isBlank).reversed().drop(while: isBlank).reversed())
    }
}
