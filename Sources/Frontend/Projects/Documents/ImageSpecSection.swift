// Reads `imageSpec` of an image, and the project's `build.imageSpec`.
import Templates

enum ImageSpecSection {
    private static let projectKeys = ["labels", "removeLabels", "keepEssentialWerfLabels", "clearWerfLabels"]
    private static let imageOnlyKeys = [
        "cmd", "entrypoint", "env", "expose", "healthcheck", "stopSignal", "user", "volumes", "workingDir", "removeEnv",
        "removeVolumes", "clearCmd", "clearEntrypoint", "clearUser", "clearWorkingDir",
    ]
    /// Of a health check's seconds and retries; as nanoseconds it fits into 64 bits.
    private static let numberMax = Int(Int32.max)

    /// The `imageSpec` among `parent`'s fields; nil when it is absent or null.
    static func read(_ parent: FieldReader, isOfProject: Bool) throws(ConfigError) -> ImageSpec? {
        guard let fields = try parent.fields("imageSpec"), let key = parent.pair("imageSpec") else { return nil }
        let source = fields.source
        try refuse(projectKeys + imageOnlyKeys, in: fields, hint: "Move it under `config`.")
        if isOfProject { try refuse(["manifest"], in: fields, hint: "Move it to the `imageSpec` of an image.") }
        try fields.allow(["author", "clearHistory", "config"] + (isOfProject ? [] : ["manifest"]))
        var spec = ImageSpec(location: ConfigLocation(file: source.file, line: key.keyLine, rendered: source.rendered))
        spec.author = try fields.string("author") ?? ""
        spec.clearHistory = try fields.bool("clearHistory") ?? false
        if let manifest = try fields.fields("manifest") {
            try manifest.allow(["annotations"])
            spec.annotations = try mapping("annotations", in: manifest).mapValues(\.text)
        }
        guard let node = fields.node("config") else { return spec }
        let config = try FieldReader(
            node, in: source, section: isOfProject ? "`build.imageSpec.config`" : "`imageSpec.config`")
        try refuse(["author", "clearHistory"], in: config, hint: "Move it up, next to `config`.")
        if isOfProject { try refuse(imageOnlyKeys, in: config, hint: "Move it to the `imageSpec` of an image.") }
        try config.allow(isOfProject ? projectKeys : projectKeys + imageOnlyKeys)
        try readValues(config, into: &spec)
        try readRemovals(config, into: &spec)
        return spec
    }

    private static func refuse(_ keys: [String], in fields: FieldReader, hint: String) throws(ConfigError) {
        guard let pair = fields.node.pairs?.first(where: { keys.contains($0.key) }) else { return }
        throw fields.source.error(
            pair.keyLine, pair.keyColumn, "`\(pair.key)` is not allowed in \(fields.section).", hint: hint)
    }

    private static func readValues(_ config: FieldReader, into spec: inout ImageSpec) throws(ConfigError) {
        spec.cmd = try values("cmd", in: config)?.map(\.text)
        spec.entrypoint = try values("entrypoint", in: config)?.map(\.text)
        spec.expose = try values("expose", in: config)
        spec.volumes = try values("volumes", in: config)?.map(\.text) ?? []
        spec.labels = try mapping("labels", in: config).mapValues(\.text)
        spec.env = try mapping("env", in: config)
        if let pair = config.node("env")?.pairs?.first(where: { $0.key.utf8.contains(UInt8(ascii: "=")) }) {
            throw config.source.error(
                pair.keyLine, pair.keyColumn, "the variable name `\(pair.key)` contains `=`.",
                hint: "Write `NAME: value`.")
        }
        spec.user = try config.string("user") ?? ""
        spec.workingDir = try config.string("workingDir") ?? ""
        if let node = config.node("stopSignal"), let text = try config.string("stopSignal"), !text.isEmpty {
            spec.stopSignal = ImageSpec.Value(text: text, location: config.source.location(node))
        }
        if let fields = try config.fields("healthcheck") { spec.healthcheck = try healthcheck(fields) }
    }

    private static func readRemovals(_ config: FieldReader, into spec: inout ImageSpec) throws(ConfigError) {
        spec.removeEnv = try patterns("removeEnv", in: config)
        spec.removeLabels = try patterns("removeLabels", in: config)
        spec.removeVolumes = try values("removeVolumes", in: config)?.map(\.text) ?? []
        spec.keepEssentialWerfLabels = try config.bool("keepEssentialWerfLabels") ?? false
        spec.clearWerfLabels = try config.bool("clearWerfLabels") ?? false
        spec.clearCmd = try config.bool("clearCmd") ?? false
        spec.clearEntrypoint = try config.bool("clearEntrypoint") ?? false
        spec.clearUser = try config.bool("clearUser") ?? false
        spec.clearWorkingDir = try config.bool("clearWorkingDir") ?? false
    }

    /// werf reads only `startperiod`, though its other keys are in camel case.
    private static func healthcheck(_ fields: FieldReader) throws(ConfigError) -> ImageSpec.Healthcheck {
        try fields.allow(["test", "interval", "timeout", "startPeriod", "startperiod", "retries"])
        guard !fields.has("startPeriod") || !fields.has("startperiod") else {
            throw fields.error("startperiod", "`startPeriod` and `startperiod` are the same key.", hint: "Remove one.")
        }
        func number(_ key: String) throws(ConfigError) -> Int {
            guard let node = fields.node(key) else { return 0 }
            guard let number = node.scalar?.integer, (0...numberMax).contains(number) else {
                throw fields.error(
                    key, "`\(key)` in `healthcheck` must be an integer from 0 to \(numberMax).",
                    hint: key == "retries" ? nil : "Write seconds without a unit: `\(key): 30`.")
            }
            return number
        }
        return try ImageSpec.Healthcheck(
            test: values("test", in: fields)?.map(\.text) ?? [], interval: number("interval"),
            timeout: number("timeout"), startPeriod: number(fields.has("startPeriod") ? "startPeriod" : "startperiod"),
            retries: number("retries"))
    }

    private static func patterns(_ key: String, in config: FieldReader) throws(ConfigError) -> [NamePattern] {
        var patterns: [NamePattern] = []
        for node in try list(key, in: config) ?? [] {
            let text = try value(node, of: key, in: config).text
            do {
                patterns.append(try NamePattern(text))
            } catch {
                throw config.source.error(
                    node, "`\(text)` in `\(key)` is not a regular expression: \(error).",
                    hint: "Write an exact name, or RE2 syntax between slashes: `/APP_.*/`.")
            }
        }
        return patterns
    }

    private static func values(_ key: String, in fields: FieldReader) throws(ConfigError) -> [ImageSpec.Value]? {
        try list(key, in: fields)?.map { node throws(ConfigError) in try value(node, of: key, in: fields) }
    }

    private static func list(_ key: String, in fields: FieldReader) throws(ConfigError) -> [YAMLNode]? {
        if let node = fields.node(key), node.scalar != nil {
            throw fields.error(
                key, "`\(key)` in \(fields.section) must be a list, not \(node.kind).",
                hint: "Write `\(key): [\"…\", \"…\"]`.")
        }
        return try fields.list(key)
    }

    static func mapping(_ key: String, in config: FieldReader) throws(ConfigError) -> [String: ImageSpec.Value] {
        guard let node = config.node(key) else { return [:] }
        guard let pairs = node.pairs else {
            throw config.error(
                key, "`\(key)` in \(config.section) must be a mapping, not \(node.kind).", hint: "Write `NAME: value`.")
        }
        var values: [String: ImageSpec.Value] = [:]
        for pair in pairs {
            guard !pair.key.isEmpty else {
                throw config.source.error(pair.keyLine, pair.keyColumn, "a name in `\(key)` can't be empty.")
            }
            values[pair.key] = try value(pair.value, of: key, in: config)
        }
        return values
    }

    /// yaml.v2 decodes any scalar into a string as it is written, and a null as the empty one.
    private static func value(_ node: YAMLNode, of key: String, in fields: FieldReader) throws(ConfigError)
        -> ImageSpec.Value
    {
        guard let scalar = node.scalar else {
            throw fields.source.error(
                node, "a value of `\(key)` must be a string, not \(node.kind).", hint: "Put quotes around it.")
        }
        return ImageSpec.Value(text: node.isNull ? "" : scalar.text, location: fields.source.location(node))
    }
}
