// Hides the values of secrets, and the credentials in URLs.

package struct SecretMask: Sendable {
    /// A shorter value would hide ordinary text, and only counts as a word of its own.
    private static let bytesMin = 4
    private static let stars = "***"

    /// By their first `bytesMin` bytes. Bytes, because a combining mark after a secret changes its last character.
    private let values: [UInt32: [[UInt8]]]
    private let shortValues: Set<[UInt8]>
    package let longestValueBytes: Int

    /// A secret of several lines is hidden line by line.
    package init(values secrets: [[UInt8]]) {
        let lines = Set(secrets.flatMap { $0.split { $0 == 10 || $0 == 13 }.map { Array($0) } })
        let long = lines.filter { $0.count >= Self.bytesMin }.sorted { $0.count > $1.count }
        values = Dictionary(grouping: long) { Self.key($0[...]) }
        shortValues = Set(secrets.filter { (1..<Self.bytesMin).contains($0.count) })
        longestValueBytes = long.first?.count ?? 0
    }

    private static func key(_ bytes: ArraySlice<UInt8>) -> UInt32 {
        bytes.prefix(bytesMin).reduce(0) { $0 << 8 | UInt32($1) }
    }

    package func masked(_ text: String) -> String {
        var text = text
        if !shortValues.isEmpty, shortValues.contains(Array(text.utf8)) { return Self.stars }
        if !values.isEmpty { text = String(decoding: hidingValues(in: Array(text.utf8)), as: UTF8.self) }
        return text.utf8.contains(UInt8(ascii: "@")) ? Self.withoutCredentials(text) : text
    }

    /// Values that overlap are hidden as one.
    package func hidingValues(in bytes: [UInt8]) -> [UInt8] {
        guard !values.isEmpty else { return bytes }
        var result: [UInt8] = []
        var hiddenEnd = 0
        for index in bytes.indices {
            if let value = values[Self.key(bytes[index...])]?.first(where: { bytes[index...].starts(with: $0) }) {
                if index >= hiddenEnd { result += Self.stars.utf8 }
                hiddenEnd = max(hiddenEnd, index + value.count)
            }
            if index >= hiddenEnd { result.append(bytes[index]) }
        }
        return result
    }

    /// The user goes with the password: a token often stands in its place.
    private static func withoutCredentials(_ text: String) -> String {
        let parts = text.split(separator: "://", omittingEmptySubsequences: false)
        let rests = parts.dropFirst().map { rest in
            let authority = rest.prefix { !$0.isWhitespace && !"/?#\"'".contains($0) }
            return authority.lastIndex(of: "@").map { stars + rest[$0...] } ?? String(rest)
        }
        return (parts.prefix(1).map(String.init) + rests).joined(separator: "://")
    }
}
