// A YAML value of a kubeconfig, typed as client-go's YAML 1.1 reader types it.
import YAML

/// A missing value is null. Errors name the key and the line, and never the value, which may be a secret.
struct KubeconfigValue {
    private let node: YAMLValue?
    private let key: String
    private let file: String
    private let line: Int

    /// Aliases let a small text describe a huge tree.
    private static let mergesMax = 1_000
    private static let jsonValuesMax = 10_000
    private static let jsonDepthMax = 32

    init(_ node: YAMLValue?, key: String, file: String, line: Int = 1) {
        let isNull = node?.scalar.map { Self.isNull($0) } ?? false
        self.node = isNull ? nil : node
        self.key = key
        self.file = file
        self.line = node?.mark.line ?? line
    }

    private static func isNull(_ scalar: YAMLValue.Scalar) -> Bool {
        scalar.tag != YAMLValue.Scalar.stringTag && ["", "~", "null", "Null", "NULL"].contains(scalar.text)
    }

    var isNull: Bool { node == nil }

    func failure(_ problem: String) -> KubernetesError {
        KubernetesError(file: file, line: line, "`\(key)` \(problem)")
    }

    subscript(key: String) -> KubeconfigValue {
        get throws { try pairs()[key] ?? child(nil, key) }
    }

    /// Nil when it is empty, which in Go is the same as missing.
    func text() throws -> String? {
        guard let node else { return nil }
        guard let text = node.scalar?.text else { throw failure("must be a string") }
        return text.isEmpty ? nil : text
    }

    func requiredText() throws -> String {
        guard let text = try text() else { throw failure("is missing") }
        return text
    }

    func flag() throws -> Bool {
        guard let flag = YAMLText.bool(try text() ?? "false") else { throw failure("must be true or false") }
        return flag
    }

    func items() throws -> [KubeconfigValue] {
        guard let node else { return [] }
        guard case .sequence(let items) = node.content else { throw failure("must be a list") }
        return items.map { child($0, key) }
    }

    func texts() throws -> [String] { try items().map { try $0.text() ?? "" } }

    /// go-yaml 2 applies keys in their order, so a `<<` overrides the keys before it. In a list of merges the first wins.
    func pairs() throws -> [String: KubeconfigValue] {
        var found: [String: KubeconfigValue] = [:]
        // The last has the highest precedence. One without a key is to be merged.
        var pending: [(key: String?, value: YAMLValue)] = node.map { [(nil, $0)] } ?? []
        var merges = 0
        while let (key, value) = pending.popLast() {
            if let key {
                if found[key] == nil { found[key] = child(value, key) }
                continue
            }
            merges += 1
            guard merges <= Self.mergesMax else { throw failure("merges more than \(Self.mergesMax) mappings") }
            switch value.content {
            case .mapping(let pairs):
                for pair in pairs {
                    guard let name = pair.key.scalar else { throw failure("has a key that is not a string") }
                    pending.append((name.text == "<<" && name.isPlain ? nil : name.text, pair.value))
                }
            case .sequence(let items) where merges > 1: pending += items.reversed().map { (nil, $0) }
            default: throw failure(merges > 1 ? "merges something that is not a mapping" : "must be a mapping")
            }
        }
        return found
    }

    func json() throws -> AnyJSON {
        var count = 0
        return try json(depth: 0, count: &count)
    }

    private func json(depth: Int, count: inout Int) throws -> AnyJSON {
        count += 1
        guard depth < Self.jsonDepthMax, count <= Self.jsonValuesMax else {
            throw failure("is in an extension of more than \(Self.jsonDepthMax) levels or \(Self.jsonValuesMax) values")
        }
        switch node?.content {
        case nil: return .null
        case .sequence: return .list(try items().map { try $0.json(depth: depth + 1, count: &count) })
        case .mapping: return .object(try pairs().mapValues { try $0.json(depth: depth + 1, count: &count) })
        case .scalar(let scalar):
            guard scalar.tag != YAMLValue.Scalar.stringTag else { return .text(scalar.text) }
            if let flag = YAMLText.bool(scalar.text) { return .flag(flag) }
            if let integer = Int64(scalar.text) { return .integer(integer) }
            if let number = Double(scalar.text), number.isFinite { return .number(number) }
            return .text(scalar.text)
        }
    }

    private func child(_ node: YAMLValue?, _ key: String) -> KubeconfigValue {
        KubeconfigValue(node, key: key, file: file, line: line)
    }
}

extension KubernetesError {
    init(file: String, line: Int, _ problem: String) { self.init("the kubeconfig \(file):\(line): \(problem)") }
}
