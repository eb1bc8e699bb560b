// Events → the nodes of one document, without recursion: resolves aliases and finds duplicate keys.

struct DocumentBuilder {
    private let events: EventParser
    private let keyEquality: YAMLValue.KeyEquality
    private let isLenient: Bool
    private(set) var ignored: [YAMLValue.Ignored] = []
    private var nodes: [YAMLValue.Node] = []
    /// A collection is entered when it ends, so it can't contain itself. A later anchor replaces one of the same name.
    private var anchors: [String: Int] = [:]
    /// Collections that have not ended, the innermost last.
    private var open: [(index: Int, anchor: String?)] = []

    init(events: EventParser, keyEquality: YAMLValue.KeyEquality, isLenient: Bool = false) {
        self.events = events
        self.keyEquality = keyEquality
        self.isLenient = isLenient
    }

    mutating func onlyDocument() throws(YAMLError) -> YAMLValue? {
        while true {
            let (event, mark) = try events.next()
            switch event {
            case .documentEnd where isLenient:
                if let later = laterContent(after: mark) { ignored.append(.laterDocuments(later)) }
                return YAMLValue(nodes: nodes, index: 0)
            case .streamStart, .documentEnd: break
            case .streamEnd: return nodes.isEmpty ? nil : YAMLValue(nodes: nodes, index: 0)
            case .documentStart:
                guard nodes.isEmpty else {
                    throw .syntax(problem: "expected a single document in the stream, but found another document", mark)
                }
            case .scalar(let scalar, let anchor): finish(add(.scalar(scalar), at: mark), anchor: anchor)
            case .alias(let name):
                guard let index = anchors[name] else { throw .syntax(problem: "found undefined alias", mark) }
                finish(index, anchor: nil)
            case .collectionStart(let kind, let anchor):
                let index = add(kind, at: mark)
                open.append((index, anchor))
            case .collectionEnd:
                let (index, anchor) = open.removeLast()
                if case .mapping = nodes[index].kind { try checkKeys(of: index) }
                finish(index, anchor: anchor)
            }
        }
    }

    /// `end`, where the first document ends, unless only empty documents follow. What follows need not be YAML.
    private func laterContent(after end: YAMLMark) -> YAMLMark? {
        while let next = try? events.next() {
            switch next.event {
            case .streamEnd: return nil
            case .documentStart, .documentEnd: break
            case .scalar(let scalar, _) where scalar.text.isEmpty: break
            default: return end
            }
        }
        return end
    }

    private mutating func add(_ kind: YAMLValue.Node.Kind, at mark: YAMLMark) -> Int {
        nodes.append(YAMLValue.Node(kind: kind, mark: mark))
        return nodes.count - 1
    }

    private mutating func finish(_ index: Int, anchor: String?) {
        if let anchor { anchors[anchor] = index }
        if let parent = open.last { nodes[parent.index].children.append(index) }
    }

    /// Lists and mappings as keys are not compared: through aliases that could take exponential time.
    private mutating func checkKeys(of mapping: Int) throws(YAMLError) {
        let isUnique = hasFewDistinctKeys(mapping)
        var firstMarks: [YAMLValue.Scalar: YAMLMark] = [:]
        var duplicates: [YAMLValue.Scalar: YAMLMark] = [:]
        for (position, index) in nodes[mapping].children.enumerated() where position.isMultiple(of: 2) {
            guard case .scalar(var scalar) = nodes[index].kind else { continue }
            let isPlain = keyEquality == .textAndQuoting && scalar.tag.isEmpty
            if scalar.tag.isEmpty || scalar.tag == "!" {
                // A key is a string, also where an alias uses it as a value.
                scalar.tag = YAMLValue.Scalar.stringTag
                nodes[index].kind = .scalar(scalar)
            }
            guard !isUnique else { continue }
            let key = YAMLValue.Scalar(text: scalar.text, isPlain: isPlain, tag: scalar.tag)
            if let mark = firstMarks[key] { duplicates[key] = mark } else { firstMarks[key] = nodes[index].mark }
        }
        if isLenient, !duplicates.isEmpty { return dropRepeatedKeys(of: mapping) }
        let sorted = duplicates.sorted { ($0.key.text, $0.key.tag) < ($1.key.text, $1.key.tag) }
        if let first = sorted.first { throw .duplicateKeys(sorted.map(\.key.text), first.value) }
    }

    /// Most mappings are small, and comparing their keys pair by pair is faster than hashing them.
    private func hasFewDistinctKeys(_ mapping: Int) -> Bool {
        let children = nodes[mapping].children
        guard children.count <= 2 * 16 else { return false }
        for first in stride(from: 0, to: children.count, by: 2) {
            guard case .scalar(let key) = nodes[children[first]].kind else { continue }
            for second in stride(from: 0, to: first, by: 2) {
                if case .scalar(let other) = nodes[children[second]].kind, other.text == key.text { return false }
            }
        }
        return true
    }

    /// Merge keys stay, because each of them adds its own pairs.
    private mutating func dropRepeatedKeys(of mapping: Int) {
        let children = nodes[mapping].children
        var seen: Set<String> = []
        var kept: [Int] = []
        var dropped: [YAMLValue.Ignored] = []
        for position in stride(from: children.count - 2, through: 0, by: -2) {
            let key = nodes[children[position]]
            if case .scalar(let name) = key.kind, name.text != "<<" || !name.isPlain, !seen.insert(name.text).inserted {
                dropped.append(.repeatedKey(name.text, key.mark))
            } else {
                kept += [children[position + 1], children[position]]
            }
        }
        nodes[mapping].children = kept.reversed()
        ignored += dropped.reversed()
    }
}
