// What a template computes with: Go's dynamic values, as far as configuration needs them.

package enum TemplateValue {
    /// nil, and what a missing key of a map gives; prints as `<no value>`.
    case none
    case bool(Bool)
    case int(Int)
    case float(Double)
    case string(String)
    case list(TemplateList)
    case map(TemplateMap)
    case object(any TemplateObject)

    package static func list(of items: [TemplateValue]) -> TemplateValue { .list(TemplateList(items)) }
    package static func list(of items: [String]) -> TemplateValue {
        .list(TemplateList(items.map(TemplateValue.string)))
    }
    package static func map(of entries: [String: TemplateValue]) -> TemplateValue { .map(TemplateMap(entries)) }

    /// What `if`, `and`, `or`, `not` ask: false, 0, "", nil and empty collections are false.
    package var isTrue: Bool {
        switch self {
        case .none: false
        case .bool(let value): value
        case .int(let value): value != 0
        case .float(let value): value != 0
        case .string(let value): !value.isEmpty
        case .list(let list): !list.items.isEmpty
        case .map(let map): !map.entries.isEmpty
        case .object: true
        }
    }

    /// The Go type, as `typeOf` and messages name it.
    var typeName: String {
        switch self {
        case .none: "<nil>"
        case .bool: "bool"
        case .int: "int"
        case .float: "float64"
        case .string: "string"
        case .list: "[]interface {}"
        case .map: "map[string]interface {}"
        case .object(let object): object.typeName
        }
    }

    /// The Go kind, as `kindOf` names it.
    var kindName: String {
        switch self {
        case .none: "invalid"
        case .list: "slice"
        case .map: "map"
        case .object: "struct"
        default: typeName
        }
    }
}

/// A list never changes after it was made; a class only so that a render can let go of deep ones without recursion.
package final class TemplateList {
    package fileprivate(set) var items: [TemplateValue]
    fileprivate var isInHeap = false

    package init(_ items: [TemplateValue]) {
        self.items = items
    }
}

/// A map is shared, as in Go: `set` changes it for all who hold it.
package final class TemplateMap {
    package var entries: [String: TemplateValue]
    fileprivate var isInHeap = false
    /// Set while the values of `entries` are placeholders. The evaluator loads them before anything else sees them.
    private(set) var loader: ((String) throws(FunctionFailure) -> TemplateValue)?

    package init(_ entries: [String: TemplateValue] = [:]) {
        self.entries = entries
    }

    /// A map whose values are computed when a template uses them. `loader` may be called again for the same key.
    package init(keys: [String], loader: @escaping (String) throws(FunctionFailure) -> TemplateValue) {
        entries = Dictionary(keys.map { ($0, .none) }) { first, _ in first }
        self.loader = loader
    }

    func load(_ key: String) throws(FunctionFailure) {
        guard let loader, let index = entries.index(forKey: key) else { return }
        entries.values[index] = try loader(entries.keys[index])
    }

    func loadAll() throws(FunctionFailure) {
        guard loader != nil else { return }
        for key in sortedKeys { try load(key) }
        loader = nil
    }

    /// In the order of their bytes, as `range` and printing go.
    package var sortedKeys: [String] {
        entries.keys.sorted(by: bytesPrecede)
    }
}

/// Something with members that the caller of the engine provides: `.Files.Get "path"`.
package protocol TemplateObject {
    /// For suggestions when a name is wrong.
    var members: [String] { get }
    /// What it prints as; nil when only its members can be printed.
    var text: String? { get }
    /// The string that JSON and YAML hold for it; nil when it can't be written.
    var documentText: String? { get }
    /// The Go type, as `typeOf` names it.
    var typeName: String { get }
    /// A field (no arguments) or a method; nil when there is no such member.
    func call(_ member: String, _ arguments: [TemplateValue]) throws(FunctionFailure) -> TemplateValue?
    /// The steps that `call` will cost, beyond reading its arguments.
    func steps(of member: String, _ arguments: [TemplateValue]) -> Int
}

extension TemplateObject {
    package func steps(of member: String, _ arguments: [TemplateValue]) -> Int { 0 }
    package var text: String? { nil }
    package var documentText: String? { nil }
    package var typeName: String { "object" }
}

/// What a file holds that is no text: it can be hashed and encoded, and not be printed.
package struct TemplateBytes: TemplateObject {
    package let bytes: [UInt8]

    package init(_ bytes: [UInt8]) { self.bytes = bytes }

    package var members: [String] { [] }
    package func call(_ member: String, _ arguments: [TemplateValue]) -> TemplateValue? { nil }
}

/// Why a function gave no value; the engine adds its name and place.
package struct FunctionFailure: Error {
    package let problem: String

    package init(_ problem: String) {
        self.problem = problem
    }
}

/// Holds every collection that a render makes, so that releasing a chain of a million maps is a loop and not a
/// recursion, and circles made by `set` are broken.
final class ValueHeap {
    /// Collections that are kept between two sweeps, at least.
    private static let sweepIntervalMin = 256

    private var lists: [TemplateList?] = []
    private var maps: [TemplateMap?] = []
    private var nextSweep = sweepIntervalMin

    /// A collection that is new to the heap counts as one element, also when it is empty.
    func keep(_ value: TemplateValue, _ budget: TemplateBudget) throws(FunctionFailure) {
        switch value {
        case .list(let list) where !list.isInHeap:
            list.isInHeap = true
            lists.append(list)
        case .map(let map) where !map.isInHeap:
            map.isInHeap = true
            maps.append(map)
        default: return
        }
        try budget.spend(elements: 1)
        guard lists.count + maps.count >= nextSweep else { return }
        Self.sweep(&lists)
        Self.sweep(&maps)
        nextSweep = 2 * (lists.count + maps.count) + Self.sweepIntervalMin
    }

    /// Releases what only the heap holds, the newest first: a collection is mostly newer than those inside it.
    private static func sweep<Item: AnyObject>(_ items: inout [Item?]) {
        for index in items.indices.reversed() where isKnownUniquelyReferenced(&items[index]) { items[index] = nil }
        items.removeAll { $0 == nil }
    }

    func clear() {
        for case let list? in lists {
            list.items = []
            list.isInHeap = false
        }
        for case let map? in maps {
            map.entries = [:]
            map.isInHeap = false
        }
        lists = []
        maps = []
    }
}

/// Go compares strings by their bytes; Swift by Unicode's canonical order.
func bytesPrecede(_ left: String, _ right: String) -> Bool {
    left.utf8.lexicographicallyPrecedes(right.utf8)
}
