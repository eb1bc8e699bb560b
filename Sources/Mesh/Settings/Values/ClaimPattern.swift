// A pattern for the value of a claim: `*` stands for any text, slashes included.

/// Compares bytes: `String` takes different Unicode spellings as equal, and git does not.
package struct ClaimPattern: Equatable, Sendable, CustomStringConvertible {
    /// The texts between the stars; never empty.
    private let literals: [[UInt8]]

    package init(_ text: String) {
        literals = text.utf8.split(separator: UInt8(ascii: "*"), omittingEmptySubsequences: false).map(Array.init)
    }

    package var description: String { literals.map { String(decoding: $0, as: UTF8.self) }.joined(separator: "*") }

    /// Whether it matches all that `other` does. No literal has a star, so only a star here can match one of `other`.
    func covers(_ other: Self) -> Bool { matches(other.description) }

    func mayBegin(with text: String) -> Bool {
        literals[0].starts(with: text.utf8) || literals.count > 1 && text.utf8.starts(with: literals[0])
    }

    var matchesEverything: Bool { literals.count > 1 && literals.allSatisfy(\.isEmpty) }

    /// Whether all matches have the same text up to their first slash.
    var fixesFirstSegment: Bool { literals.count == 1 || literals[0].contains(UInt8(ascii: "/")) }

    package func matches(_ value: String) -> Bool {
        guard value.utf8.starts(with: literals[0]) else { return false }
        var rest = Array(value.utf8).dropFirst(literals[0].count)
        guard let last = literals.dropFirst().last else { return rest.isEmpty }
        for literal in literals.dropFirst().dropLast() where !literal.isEmpty {
            guard let found = rest.firstRange(of: literal) else { return false }
            rest = rest[found.upperBound...]
        }
        return rest.suffix(last.count).elementsEqual(last)
    }
}
