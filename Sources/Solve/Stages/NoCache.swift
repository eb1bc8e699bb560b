// Parses `--no-cache` and `--no-cache-filter`.

/// This value says which stages must be built again although they are cached.
package enum NoCache: Hashable, Sendable {
    case all
    /// Dockerfile stages by their names in lower case, in every image that has one.
    case stages(Set<String>)

    package static let nothing = NoCache.stages([])

    package func covers(name: String?) -> Bool {
        switch self {
        case .all: true
        case .stages(let names): name.map(names.contains) ?? false
        }
    }

    /// - Parameter filters: each a stage's name in any case, or several with commas between them.
    package init(all: Bool, filters: [String]) {
        let names = filters.flatMap { $0.lowercased().split(separator: ",") }.map(String.init)
        self = all ? .all : .stages(Set(names))
    }
}
