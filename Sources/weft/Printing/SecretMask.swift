// Keeps the values of secrets in werf.yaml, and the credentials in URLs, out of everything that `weft explain` prints.
import Projects

struct SecretMask: Sendable {
    private let values: [String]

    /// Characters of a value that is looked for inside of words; a shorter one only counts as a word of its own.
    private static let lengthMin = 4
    private static let stars = "***"

    init(_ images: [ProjectImage]) {
        let passwords = images.flatMap { $0.stapel?.git ?? [] }.compactMap(\.remote?.basicAuth?.password)
        let values = (images.flatMap(\.secrets) + passwords).compactMap { secret in
            if case .value(let value) = secret.source, !value.isEmpty { value } else { nil }
        }
        // A value may be a part of another one: the longest goes first.
        self.values = Set(values).sorted { ($0.count, $0) > ($1.count, $1) }
    }

    func masked(_ word: String) -> String {
        values.reduce(Self.withoutCredentials(word)) { word, value in
            guard value.count >= Self.lengthMin else { return word == value ? Self.stars : word }
            return word.replacing(value, with: Self.stars)
        }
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
