// `shell` or `ansible` of a Stapel image: the commands and cache versions of its user stages.

enum ScriptSection {
    private static let stages = UserStage.allCases.map { (stage: $0, versionKey: $0.rawValue + "CacheVersion") }
    private static let keys = ["cacheVersion"] + stages.flatMap { [$0.stage.rawValue, $0.versionKey] }

    /// A stage has a script if it has commands or a cache version of its own.
    static func read(_ parent: FieldReader, into image: inout StapelImage) throws(ConfigError) {
        let shell = try parent.fields("shell")
        let ansible = try parent.fields("ansible")
        guard shell == nil || ansible == nil else {
            throw parent.error(
                "ansible", "an image can't have both `shell` and `ansible`.",
                hint: "Keep one; Ansible's `shell` module runs commands, too.")
        }
        guard let fields = shell ?? ansible else { return }
        try fields.allow(keys)
        image.builder = ansible == nil ? .shell : .ansible
        image.builderCacheVersion = try fields.string("cacheVersion") ?? ""
        for (stage, versionKey) in stages {
            let commands = try commands(stage.rawValue, fields, image.builder)
            let version = try fields.string(versionKey) ?? ""
            guard !commands.isEmpty || !version.isEmpty else { continue }
            let line = (fields.pair(stage.rawValue) ?? fields.pair(versionKey))?.keyLine ?? fields.node.line
            image.scripts[stage] = StageScript(
                commands: commands, cacheVersion: version,
                location: ConfigLocation(file: fields.source.file, line: line, rendered: fields.source.rendered))
        }
    }

    private static func commands(
        _ key: String, _ fields: FieldReader, _ builder: StapelImage.Builder
    ) throws(ConfigError) -> [String] {
        guard builder == .shell else {
            return try (fields.list(key) ?? []).map { (node) throws(ConfigError) in
                try AnsibleTaskJSON(source: fields.source).task(node)
            }
        }
        if case .sequence(let items)? = fields.node(key)?.content, let item = items.first(where: { $0.pairs != nil }) {
            throw fields.source.error(
                item, "a command in `\(key)` must be a string, not a mapping.",
                hint: "Put quotes around a command that contains `: `.")
        }
        return try fields.stringOrStrings(key)?.map(\.text) ?? []
    }
}
