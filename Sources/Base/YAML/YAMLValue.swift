// A value of a parsed YAML document: scalars stay text, and merge keys (`<<`) stay ordinary keys.

/// An alias is the value of its anchor, with the anchor's mark. Nothing is copied, so a small text can describe an
/// exponentially large tree: a caller that walks all of it must count what it visits.
package struct YAMLValue: Sendable {
    package struct Scalar: Hashable, Sendable {
        package static let stringTag = "tag:yaml.org,2002:str"

        package let text: String
        /// Written without quotes and not as a block.
        package let isPlain: Bool
        /// The written tag. Without one: `stringTag` for keys and for scalars that are not plain, otherwise "".
        package internal(set) var tag: String
    }

    package enum Content: Sendable {
        case scalar(Scalar)
        case sequence([YAMLValue])
        case mapping([(key: YAMLValue, value: YAMLValue)])
    }

    /// When two scalar keys of one mapping are duplicates.
    package enum KeyEquality: Sendable {
        /// `1` and `"1"` are the same key.
        case text
        /// `1` differs from `"1"` and from `!!str 1`.
        case textAndQuoting
    }

    /// What a lenient reading leaves out.
    package enum Ignored: Equatable, Sendable {
        /// A key, with its value, that its mapping sets again further down.
        case repeatedKey(String, YAMLMark)
        /// Everything after the first document.
        case laterDocuments(YAMLMark)
    }

    /// Children are indices into one flat list, so that releasing a long chain of aliases does not recurse.
    struct Node: Sendable {
        enum Kind: Sendable {
            case scalar(Scalar)
            case sequence
            /// Its children are keys and values in turn.
            case mapping
        }

        var kind: Kind
        let mark: YAMLMark
        var children: [Int] = []
    }

    /// Levels of lists and mappings at which parsing stops.
    package static let depthMax = 1000

    let nodes: [Node]
    let index: Int

    /// The root of the only document of `text`; nil when it holds nothing but blanks and comments.
    package static func parse(_ text: String, keys: KeyEquality = .text) throws(YAMLError) -> YAMLValue? {
        var builder = DocumentBuilder(events: try EventParser(text), keyEquality: keys)
        return try builder.onlyDocument()
    }

    /// Reads as Go's `yaml.Unmarshal` does: only the first document, and of a repeated key only the last value.
    package static func parseLeniently(_ text: String) throws(YAMLError) -> (root: YAMLValue?, ignored: [Ignored]) {
        var builder = DocumentBuilder(events: try EventParser(text), keyEquality: .text, isLenient: true)
        let root = try builder.onlyDocument()
        return (root, builder.ignored)
    }

    package var mark: YAMLMark { nodes[index].mark }

    package var content: Content {
        switch nodes[index].kind {
        case .scalar(let scalar): .scalar(scalar)
        case .sequence: .sequence(items)
        case .mapping: .mapping(pairs)
        }
    }

    package var scalar: Scalar? {
        if case .scalar(let scalar) = nodes[index].kind { scalar } else { nil }
    }

    package var isMapping: Bool {
        if case .mapping = nodes[index].kind { true } else { false }
    }

    /// Empty unless this is a list.
    package var items: [YAMLValue] {
        guard case .sequence = nodes[index].kind else { return [] }
        return nodes[index].children.map(value)
    }

    /// The value of a string key; nil unless this is a mapping that has it.
    package subscript(key: String) -> YAMLValue? {
        pairs.last { $0.key.scalar?.text == key && $0.key.scalar?.tag == Scalar.stringTag }?.value
    }

    private var pairs: [(key: YAMLValue, value: YAMLValue)] {
        guard isMapping else { return [] }
        let children = nodes[index].children
        return stride(from: 0, to: children.count, by: 2).map { (value(children[$0]), value(children[$0 + 1])) }
    }

    private func value(_ index: Int) -> YAMLValue { YAMLValue(nodes: nodes, index: index) }
}
