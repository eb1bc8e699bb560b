// Hides the values of secrets, and the credentials in URLs.

package struct SecretMask: Sendable {
    /// A shorter value would hide ordinary text, and only counts as a word of its own.
    private static let bytesMin = 4
    private static let stars = "***"

    /// By their first byte, the longest first. Bytes, because a combining mark after a secret changes its last character.
    private let values: [[[UInt8]]]
    private let shortValues: Set<[UInt8]>
    /// Of those that fit in a line.
    package let longestValueBytes: Int

    /// A secret of several lines is hidden as a whole, and line by line.
    package init(values secrets: [[UInt8]]) {
        let lines = Set(secrets.flatMap { $0.split { $0 == 10 || $0 == 13 }.map { Array($0) } })
        let long = lines.union(secrets).filter { $0.count >= Self.bytesMin }.sorted { $0.count > $1.count }
        values = long.isEmpty ? [] : long.reduce(into: Array(repeating: [], count: 256)) { $0[Int($1[0])].append($1) }
        shortValues = Set(secrets.filter { (1..<Self.bytesMin).contains($0.count) })
        longestValueBytes = long.first(where: lines.contains)?.count ?? 0
    }

    package func masked(_ text: String) -> String {
        if !shortValues.isEmpty, shortValues.contains(Array(text.utf8)) { return Self.stars }
        let text = hidingValues(in: text)
        return text.utf8.contains(UInt8(ascii: "@")) ? Self.withoutCredentials(text) : text
    }

    package func hidingValues(in text: String) -> String {
        values.isEmpty ? text : String(decoding: hidingValues(in: Array(text.utf8)), as: UTF8.self)
    }

    /// Hides the values in the texts that come from programs and errors.
    package func hidingValues(in event: BuildEvent) -> BuildEvent {
        switch event {
        case .stageOutput(let title, let line, let isError):
            .stageOutput(title, line: hidingValues(in: line), isError: isError)
        case .stageProgress(let title, let line): .stageProgress(title, line: hidingValues(in: line))
        case .stageFailed(let title, let message): .stageFailed(title, message: hidingValues(in: message))
        case .warning(let text): .warning(hidingValues(in: text))
        case .detail(let text): .detail(hidingValues(in: text))
        default: event
        }
    }

    /// Values that overlap are hidden as one.
    package func hidingValues(in bytes: [UInt8]) -> [UInt8] {
        guard !values.isEmpty else { return bytes }
        var result: [UInt8] = []
        var hiddenEnd = 0
        for index in bytes.indices {
            if let value = values[Int(bytes[index])].first(where: { bytes[index...].starts(with: $0) }) {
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
