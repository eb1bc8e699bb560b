// `ssh` of a Dockerfile image, which has the syntax of `docker build --ssh`: `ID[=SOCKET|KEY[,KEY]]`.

package struct SSHSource: Sendable, Hashable {
    /// What a mount without an `id` asks for.
    package static let defaultID = "default"
    /// Of an image without `ssh`.
    package static let standard = SSHSource(id: defaultID, paths: [], isNamed: false)

    package let id: String
    /// As written: absolute, below `~/`, or relative to the project. None: the command's own agent.
    package let paths: [String]
    /// A flag or the key `ssh` asks for it, so steps on nodes get it too.
    package let isNamed: Bool

    package init(id: String, paths: [String], isNamed: Bool = true) {
        self.isNamed = isNamed
        self.id = id
        self.paths = paths
    }

    init(_ fields: FieldReader) throws(ConfigError) {
        let text = try fields.string("ssh") ?? ""
        isNamed = !text.isEmpty
        let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
        id = parts[0].isEmpty ? Self.defaultID : String(parts[0])
        paths = parts.dropFirst().flatMap { $0.split(separator: ",", omittingEmptySubsequences: false) }.map(
            String.init)
        guard !id.contains("/"), !id.contains(","), !paths.contains("") else {
            throw fields.error(
                "ssh", "`ssh` must be ID or ID=PATH.",
                hint: "Write `default`, `ID=SOCKET` or `ID=KEY,KEY`; RUN --mount=type=ssh,id=ID then mounts it.")
        }
    }
}
