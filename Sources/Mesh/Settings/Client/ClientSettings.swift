// A client's config, `mesh.yaml`: values, where the file is, and how it is read.

package struct ClientSettings: Equatable, Sendable {
    /// Whether stages run on the client's own host.
    package enum Work: String, CaseIterable, Sendable { case auto, never, always }

    private static let slotRange = 1...4_096

    package let certificate: String
    package let key: String
    package let authority: String
    /// At least one.
    package let join: [Endpoint]
    package let buildClass: String
    package let workHere: Work
    /// Stages at once on this host.
    package let slots: Int
    /// Stages are made twice, and compared.
    package let verifies: Bool
    package let locks: [RepoLocks]

    /// Where locks of repos are held: the value of `--synchronization`.
    package struct RepoLocks: Equatable, Sendable {
        package let repos: [RepoPattern]
        package let place: String
    }

    /// Nil when nothing is said of this repo.
    package func lockPlace(of repo: String) -> String? {
        locks.first { $0.repos.contains { $0.matchesInRegistry(repo) } }?.place
    }

    package static func read(_ text: String, from source: SettingsSource) throws(SettingsError) -> Self {
        let tree = try SettingsText(file: source.file).tree(text)
        let root = try SectionReader(tree, path: "", table: .client, source: source)
        let join = try root.required("join", try root.endpoints("join"))
        guard !join.isEmpty else {
            throw root.refuse(
                "join", root.value("join") ?? root.node, "is empty.", "List at least one node of the mesh as HOST:PORT."
            )
        }
        let work = try root.inside("work")
        return Self(
            certificate: try root.required("certificate", try root.file("certificate")),
            key: try root.required("key", try root.file("key")),
            authority: try root.required("authority", try root.file("authority")), join: join,
            buildClass: try root.name("class") ?? "default", workHere: try work.word("here", Work.self) ?? .auto,
            slots: try work.integer("slots", in: slotRange) ?? max(1, source.cores),
            verifies: try work.bool("verify") ?? false, locks: try locks(root))
    }

    private static func locks(_ root: SectionReader) throws(SettingsError) -> [RepoLocks] {
        var locks: [RepoLocks] = []
        for section in try root.sections("locks") ?? [] {
            locks.append(
                RepoLocks(
                    repos: try section.required("repos", try section.patterns("repos")),
                    place: try section.required("at", try section.scalar("at")?.text)))
        }
        return locks
    }
}

package enum ClientSettingsPlace: Equatable, Sendable {
    /// The user named it: it must exist.
    case named(String)
    /// Where it is by default: when it is absent, the user has none.
    case usual(String)
    /// No home, no name: the user has none.
    case nowhere
    /// The user wants none, whatever there is.
    case refused

    /// In place of a file.
    private static let refusal = "none"

    /// `--mesh FILE`, else `$WEFT_MESH`, else `~/.weft/mesh.yaml`.
    package init(option: String?, environment: [String: String]) {
        if let path = [option, environment["WEFT_MESH"]].compactMap(\.self).first(where: { !$0.isEmpty }) {
            self = path == Self.refusal ? .refused : .named(path)
        } else if let home = environment["HOME"], !home.isEmpty {
            self = .usual(home + "/.weft/mesh.yaml")
        } else {
            self = .nowhere
        }
    }
}
