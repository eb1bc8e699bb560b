// A client's config, `mesh.yaml`: values, where the file is, and how it is read.

package struct ClientSettings: Equatable, Sendable {
    /// Whether stages run on the client's own host.
    package enum Work: String, CaseIterable, Sendable { case auto, never, always }

    private static let slotRange = 1...4_096
    package static let waitRange: ClosedRange<Duration> = .zero ... .seconds(86_400)

    package let certificate: String
    package let key: String
    package let authority: String
    /// At least one.
    package var join: [Endpoint]
    package var buildClass: String
    package let workHere: Work
    /// Stages at once on this host.
    package let slots: Int
    /// Stages are made twice, and compared.
    package let verifies: Bool
    /// False: no host emulates a step of this client.
    package let emulates: Bool
    /// Absolute and cleaned. A `fromPath` at or below one of them is only a cache, so its stages may run on nodes.
    package let cachePaths: [String]
    /// Registries whose tokens may go to nodes, as `RepositoryName.registry` has them.
    package let tokenRegistries: [String]
    package let locks: [RepoLocks]
    /// Nodes keep a record of each build.
    package var records = true
    /// The certificate and key come from `Identity.variable`: nothing can be stored beside them.
    package var isFromEnvironment = false
    /// For a worker to join; nil: as the mesh suggests.
    package var workerWait: Duration?

    /// What stands in for the keys of the same names.
    package struct Identity: Sendable {
        package static let variable = "WEFT_MESH_IDENTITY"

        let files: TLSFiles
        let join: [Endpoint]
        let buildClass: String

        package init(files: TLSFiles, join: [Endpoint], buildClass: String) {
            self.files = files
            self.join = join
            self.buildClass = buildClass
        }
    }

    /// Where locks of repos are held: the value of `--synchronization`.
    package struct RepoLocks: Equatable, Sendable {
        package let repos: [RepoPattern]
        package let place: String
    }

    /// Nil when nothing is said of this repo.
    package func lockPlace(of repo: String) -> String? {
        locks.first { $0.repos.contains { $0.matchesInRegistry(repo) } }?.place
    }

    /// - Parameter identity: used unless the file names a certificate.
    package static func read(
        _ text: String, from source: SettingsSource, identity: Identity? = nil
    ) throws(SettingsError) -> Self {
        let tree = try SettingsText(file: source.file).tree(text)
        let root = try SectionReader(tree, path: "", table: .client, source: source)
        let identity = root.value("certificate") == nil ? identity : nil
        let join = try root.required("join", try root.endpoints("join") ?? identity?.join)
        guard !join.isEmpty else {
            throw root.refuse(
                "join", root.value("join") ?? root.node, "is empty.", "List at least one node of the mesh as HOST:PORT."
            )
        }
        let work = try root.inside("work")
        return Self(
            certificate: try root.required("certificate", try root.file("certificate") ?? identity?.files.certificate),
            key: try root.required("key", try root.file("key") ?? identity?.files.key),
            authority: try root.required("authority", try root.file("authority") ?? identity?.files.authority),
            join: join,
            buildClass: try root.name("class") ?? identity?.buildClass ?? "default",
            workHere: try work.word("here", Work.self) ?? .auto,
            slots: try work.integer("slots", in: slotRange) ?? max(1, source.cores),
            verifies: try work.bool("verify") ?? false, emulates: try work.bool("emulate") ?? true,
            cachePaths: try cachePaths(work), tokenRegistries: try tokenRegistries(root),
            locks: try locks(root), records: try root.bool("record") ?? true, isFromEnvironment: identity != nil,
            workerWait: try work.span("wait", in: waitRange))
    }

    private static func cachePaths(_ work: SectionReader) throws(SettingsError) -> [String] {
        var paths: [String] = []
        for item in try work.list("cachePaths") ?? [] {
            let text = try work.text(of: item, "cachePaths")
            let parts = text.split(separator: "/")
            guard text.hasPrefix("/"), !parts.contains(".."), !parts.contains(".") else {
                throw work.refuse(
                    "cachePaths", item, "has `\(SettingsText.shown(text))`, which is not a plain absolute path.",
                    "Write it without `~`, `.` and `..`, as in `/home/ci/.cache`.")
            }
            paths.append("/" + parts.joined(separator: "/"))
        }
        return paths
    }

    private static func tokenRegistries(_ root: SectionReader) throws(SettingsError) -> [String] {
        let uploads = try root.inside("uploads")
        var registries: [String] = []
        for item in try uploads.list("shareTokens") ?? [] {
            registries.append(try uploads.registry(item, "shareTokens"))
        }
        return registries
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
