// What a token is asked for.

/// `repository:PATH:ACTIONS` for one or two repositories (a mount reads a second one); empty for the registry itself.
struct Scope: Hashable, Sendable {
    enum Actions: String, Sendable {
        case pull
        case push = "pull,push"
        case delete = "pull,push,delete"
    }

    let repository: String?
    let actions: Actions?
    let texts: [String]

    static let registry = Scope()

    private init() {
        repository = nil
        actions = nil
        texts = []
    }

    init(_ path: String, _ actions: Actions, reading other: String? = nil) {
        let second = other.map { "repository:\($0):pull" }
        repository = path
        self.actions = actions
        texts = ["repository:\(path):\(actions.rawValue)"] + (second.map { [$0] } ?? [])
    }

    /// Those of a challenge's scopes (`TYPE:NAME:ACTIONS`, separated by spaces) that ask for more than this does.
    func missing(from named: String) -> [String] {
        func parts(_ text: String) -> (resource: Substring, actions: Set<Substring>)? {
            guard let colon = text.lastIndex(of: ":"), text[..<colon].contains(":") else { return nil }
            return (text[..<colon], Set(text[colon...].dropFirst().split(separator: ",")))
        }
        let own = texts.compactMap(parts)
        return named.split(separator: " ").map(String.init).filter { text in
            guard let wanted = parts(text) else { return texts.isEmpty }
            return !own.contains { $0.resource == wanted.resource && $0.actions.isSuperset(of: wanted.actions) }
        }
    }
}
