// `import` of a Stapel image. That its sources exist is checked when all images are read.
import Images

enum ImportList {
    private static let sourceKeys = ["image", "from", "artifact"]
    private static let keys = FileMapping.keys + sourceKeys + ["before", "after", "stage"]

    static func read(_ image: FieldReader, context: DocumentContext) throws(ConfigError) -> [StapelImport] {
        try (image.list("import") ?? []).map { (node) throws(ConfigError) in
            let fields = try FieldReader(node, in: context.source, section: "an import")
            try fields.allow(keys)
            let (key, name) = try source(fields)
            var item = StapelImport(
                source: key != "artifact" && hasTagOrDigest(name) ? .external(name) : .image(name),
                position: try ImportPosition(fields), files: try FileMapping(fields, kind: .import, context: context),
                location: context.source.location(node))
            item.namesArtifact = key == "artifact"
            item.stage = try stage(fields)
            guard item.files.add != "/" || !item.files.includePaths.isEmpty else {
                throw fields.error(
                    "add", "an import of `/` needs `includePaths`.",
                    hint: "List what to take from the root directory, or set `add` to a directory below it.")
            }
            return item
        }
    }

    private static func source(_ fields: FieldReader) throws(ConfigError) -> (key: String, name: String) {
        var written: [(key: String, name: String)] = []
        for key in sourceKeys {
            if let name = try fields.nonEmpty(key) { written.append((key, name)) }
        }
        guard let first = written.first else {
            throw fields.source.error(
                fields.node, "an import needs a source.",
                hint: "Write `from:` with an image of this file, or a registry image with a tag or digest.")
        }
        guard written.count == 1 else {
            throw fields.error(
                written[1].key, "an import can't have both `\(first.key)` and `\(written[1].key)`.", hint: "Keep one.")
        }
        return first
    }

    static func hasTagOrDigest(_ name: String) -> Bool {
        guard name.utf8.contains(UInt8(ascii: ":")), let reference = try? ImageReference(name) else { return false }
        return reference.tag != nil || reference.digest != nil
    }

    private static func stage(_ fields: FieldReader) throws(ConfigError) -> UserStage? {
        guard let name = try fields.nonEmpty("stage") else { return nil }
        guard let stage = UserStage(rawValue: name) else {
            throw fields.error(
                "stage", "unknown stage `\(name)`.", hint: "Write beforeInstall, install, beforeSetup or setup.")
        }
        return stage
    }
}

extension ImportPosition {
    /// `before` or `after` of an import or a dependency.
    init(_ fields: FieldReader) throws(ConfigError) {
        switch (try fields.nonEmpty("before"), try fields.nonEmpty("after")) {
        case ("install", nil): self = .beforeInstall
        case (nil, "install"): self = .afterInstall
        case ("setup", nil): self = .beforeSetup
        case (nil, "setup"): self = .afterSetup
        case (nil, nil):
            throw fields.source.error(
                fields.node, "\(fields.section) needs `before` or `after`.",
                hint: "Write `before: install`, `after: install`, `before: setup` or `after: setup`.")
        case (_?, _?):
            throw fields.error("after", "\(fields.section) can't have both `before` and `after`.", hint: "Keep one.")
        case (let name?, nil), (nil, let name?):
            let key = try fields.nonEmpty("before") == nil ? "after" : "before"
            throw fields.error(key, "`\(key)` can't be `\(name)`.", hint: "Write install or setup.")
        }
    }
}
