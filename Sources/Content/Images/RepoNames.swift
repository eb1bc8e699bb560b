// The one name of a repo that builds call by several.

/// Under two names a repo would have two records of what was published, and each stage could be published twice.
package struct RepoNames: Equatable, Sendable {
    /// Names of the same repo, or of the same registry with all its repos; the first of each group counts. No name stands
    /// below another one, so that a repo is in one group at most.
    package let groups: [[String]]

    package init(groups: [[String]]) { self.groups = groups }

    /// - Parameter repo: `host[:port]/path`, any of its names.
    package func name(of repo: String) -> String { names(of: repo)[0] }

    /// All names of a repo; the first of them counts.
    package func names(of repo: String) -> [String] {
        for group in groups {
            guard let rest = group.lazy.compactMap({ Self.rest(of: repo, in: $0) }).first else { continue }
            return group.map { $0 + rest }
        }
        return [repo]
    }

    /// The same for the same names, in whatever order a config lists them: a comma between groups, a blank within.
    package var text: String {
        groups.filter { $0.count > 1 }.map { ([$0[0]] + $0.dropFirst().sorted()).joined(separator: " ") }.sorted()
            .joined(separator: ", ")
    }

    package init(text: String) {
        self.init(groups: text.split(separator: ",").map { $0.split(separator: " ").map(String.init) })
    }

    /// What follows `name` in `repo`; nil where the repo is another one.
    package static func rest(of repo: String, in name: String) -> Substring? {
        guard repo.hasPrefix(name) else { return nil }
        let rest = repo.dropFirst(name.count)
        return rest.isEmpty || rest.hasPrefix("/") ? rest : nil
    }
}
