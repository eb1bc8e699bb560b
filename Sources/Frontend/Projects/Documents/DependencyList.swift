// `dependencies` of an image of either kind. That the images exist is checked when all of them are read.

enum DependencyList {
    private typealias Import = (type: Dependency.ImportType, target: String)

    /// The key that names an import's target, and the other kind's.
    private struct Kind {
        let name: String
        let targetKey: String
        let foreignKey: String

        static let dockerfile = Kind(name: "Dockerfile", targetKey: "targetBuildArg", foreignKey: "targetEnv")
        static let stapel = Kind(name: "Stapel", targetKey: "targetEnv", foreignKey: "targetBuildArg")
    }

    static func dockerfile(_ image: FieldReader) throws(ConfigError) -> [Dependency] {
        var targets: Set<String> = []
        return try (image.list("dependencies") ?? []).map { (node) throws(ConfigError) in
            let fields = try FieldReader(node, in: image.source, section: "a dependency")
            for key in ["before", "after"] where fields.has(key) {
                throw fields.error(key, "`\(key)` can't be used in a dependency of a Dockerfile image.")
            }
            try fields.allow(["from", "image", "imports"])
            return Dependency(
                image: try name(fields), imports: try imports(fields, .dockerfile, &targets).map(Dependency.Import.init)
            )
        }
    }

    /// As in werf, a later dependency may set a variable again.
    static func stapel(_ image: FieldReader) throws(ConfigError) -> [StapelDependency] {
        try (image.list("dependencies") ?? []).map { (node) throws(ConfigError) in
            let fields = try FieldReader(node, in: image.source, section: "a dependency")
            try fields.allow(["from", "image", "before", "after", "imports"])
            var targets: Set<String> = []
            return StapelDependency(
                image: try name(fields), position: try ImportPosition(fields),
                imports: try imports(fields, .stapel, &targets).map(StapelDependency.Import.init))
        }
    }

    /// werf 3 calls the key `from`, and still reads `image`.
    private static func name(_ fields: FieldReader) throws(ConfigError) -> String {
        let names = [try fields.nonEmpty("from"), try fields.nonEmpty("image")].compactMap(\.self)
        guard let image = names.first else {
            throw fields.source.error(
                fields.node, "a dependency needs `image` or `from`, the name of an image of this file.")
        }
        guard names.count == 1 else {
            throw fields.error("image", "a dependency can't have both `from` and `image`.", hint: "Keep one of them.")
        }
        return image
    }

    private static func imports(
        _ fields: FieldReader, _ kind: Kind, _ targets: inout Set<String>
    ) throws(ConfigError) -> [Import] {
        var imports: [Import] = []
        for node in try fields.list("imports") ?? [] {
            let item = try readImport(node, kind, in: fields.source)
            guard targets.insert(item.target).inserted else {
                throw fields.source.error(node, "the `\(kind.targetKey)` `\(item.target)` is set twice.")
            }
            imports.append(item)
        }
        return imports
    }

    private static func readImport(
        _ node: YAMLNode, _ kind: Kind, in source: ConfigSource
    ) throws(ConfigError) -> Import {
        let fields = try FieldReader(node, in: source, section: "an import of a dependency")
        if fields.has(kind.foreignKey) {
            throw fields.error(
                kind.foreignKey, "`\(kind.foreignKey)` can't be used for a \(kind.name) image.",
                hint: "Use `\(kind.targetKey)`.")
        }
        try fields.allow(["type", kind.targetKey])
        var known: String { Dependency.ImportType.allCases.map(\.rawValue).joined(separator: ", ") }
        guard let name = try fields.string("type") else {
            throw source.error(node, "an import needs `type`: one of \(known).")
        }
        guard let type = Dependency.ImportType(rawValue: name) else {
            throw fields.error("type", "unknown import type `\(name)`.", hint: "Valid types: \(known).")
        }
        guard let target = try fields.nonEmpty(kind.targetKey) else {
            throw source.error(node, "an import needs `\(kind.targetKey)`.")
        }
        if try fields.string("targetEnv")?.utf8.contains(UInt8(ascii: "=")) == true {
            throw fields.error("targetEnv", "the variable name `\(target)` contains `=`.", hint: "Write the name only.")
        }
        return (type, target)
    }
}
