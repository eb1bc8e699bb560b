// The members of a JSON object as texts, for the header and the claims of a token.

import Kubernetes

/// Numbers and booleans are spelled as in JSON, and nested names are joined with dots: `kubernetes.io.namespace`.
package struct TokenClaims: Equatable, Sendable {
    private static let nameBytesMax = 256

    private var members: [String: [String]]

    package init(_ members: [String: [String]]) { self.members = members }

    /// Nil unless `json` is an object within the limits of `BoundedJSON`.
    package init?(json: [UInt8]) {
        guard case .object(let object)? = BoundedJSON.parse(json) else { return nil }
        members = [:]
        for (name, value) in object { add(value, as: name) }
        // `a.b` can come from two members, in any order.
        members = members.mapValues { $0.sorted() }
    }

    /// The elements of a list, or the one value.
    package func values(_ name: String) -> [String] { members[name] ?? [] }

    /// Nil unless the claim has exactly one value.
    package subscript(name: String) -> String? {
        get { values(name).count == 1 ? values(name)[0] : nil }
        set { members[name] = newValue.map { [$0] } }
    }

    /// Unix seconds, in a range where sums can't overflow.
    func time(_ name: String) -> Int64? {
        self[name].flatMap(Double.init).flatMap { (0..<1e11).contains($0) ? Int64($0) : nil }
    }

    /// For a refusal: "`ref` is `main`".
    func described(_ name: String) -> String {
        "`\(name)` is " + (values(name).isEmpty ? "missing" : LoginRefusal.quoted(values(name).joined(separator: ", ")))
    }

    private mutating func add(_ value: AnyJSON, as name: String) {
        guard name.utf8.count <= Self.nameBytesMax else { return }
        switch value {
        case .null: break
        case .text(let text): members[name, default: []].append(text)
        case .flag(let flag): members[name, default: []].append("\(flag)")
        case .integer(let number): members[name, default: []].append("\(number)")
        case .number(let number): members[name, default: []].append("\(number)")
        case .list(let items): for item in items { add(item, as: name) }
        case .object(let object): for (key, item) in object { add(item, as: "\(name).\(key)") }
        }
    }
}
