// A document of a Stapel image: one image per name, all with the same directives.

struct StapelDocument {
    /// Keys that a Dockerfile image does not have.
    static let ownKeys = [
        "artifact", "from", "fromImage", "fromArtifact", "fromLatest", "fromCacheVersion", "disableGitAfterPatch",
        "git", "shell", "ansible", "mount", "import", "docker",
    ]
    private static let keys =
        ownKeys + [
            "image", "final", "cacheVersion", "platform", "network", "secrets", "dependencies", "imageSpec",
            "compression",
        ]

    private let fields: FieldReader
    private let context: DocumentContext

    init(_ node: YAMLNode, context: DocumentContext) throws(ConfigError) {
        fields = try FieldReader(node, in: context.source, section: "the image section")
        self.context = context
    }

    /// The base of each image is a placeholder until its `BaseReference` is resolved among all names of the file.
    func images() throws(ConfigError) -> [(image: StapelImage, base: BaseReference)] {
        try fields.allow(Self.keys)
        // A secret's value and a task's JSON can hold any character.
        for pair in fields.node.pairs ?? [] where pair.key != "secrets" && pair.key != "ansible" {
            try refuseNUL(in: pair.value, of: pair.key)
        }
        let artifact = try fields.nonEmpty("artifact")
        let names = try names(artifact: artifact)
        let base = try BaseReference(fields)
        var image = StapelImage(name: "", base: .scratch, location: context.source.location(fields.node))
        try readSettings(into: &image, isArtifact: artifact != nil)
        try ScriptSection.read(fields, into: &image)
        image.mounts = try MountList.read(fields, context: context)
        image.git = try GitMappingList.read(fields, context: context)
        image.imports = try ImportList.read(fields, context: context)
        image.dependencies = try DependencyList.stapel(fields)
        image.secrets = try SecretList(fields, context: context).secrets
        try readConfig(into: &image)
        for unused in image.unusedStageDependencies { context.options.warn?(unused.description) }
        return names.map { name in
            image.name = name
            return (image, base)
        }
    }

    private func names(artifact: String?) throws(ConfigError) -> [String] {
        guard artifact != nil else { return try fields.imageNames() }
        guard !fields.has("image") else {
            throw fields.error("artifact", "a section can't have both `image` and `artifact`.", hint: "Keep one.")
        }
        let isSet = [
            ("docker", fields.node("docker") != nil), ("final", fields.node("final") != nil),
            ("disableGitAfterPatch", try fields.bool("disableGitAfterPatch") == true),
            ("dependencies", try fields.list("dependencies")?.isEmpty == false),
        ]
        if let (key, _) = isSet.first(where: \.1) {
            throw fields.error(
                key, "`\(key)` can't be used with `artifact`.",
                hint: "Remove it, or replace `artifact: NAME` with `image: NAME` and `final: false`.")
        }
        return [try fields.imageName(artifact ?? "", at: fields.node("artifact") ?? fields.node)]
    }

    private func readSettings(into image: inout StapelImage, isArtifact: Bool) throws(ConfigError) {
        image.final = try fields.bool("final") ?? !isArtifact
        image.disablesGitAfterPatch = try fields.bool("disableGitAfterPatch") == true || isArtifact
        image.cacheVersion = try fields.nonEmpty("cacheVersion") ?? context.meta.cacheVersion
        image.fromCacheVersion = try fields.string("fromCacheVersion") ?? ""
        image.fromLatest = try fields.bool("fromLatest") ?? false
        if image.fromLatest, !context.giterminism.allowsFromLatest, let node = fields.node("fromLatest") {
            try context.requireLoose(node, "`fromLatest`", orSet: "config.stapel.allowFromLatest")
        }
        image.network = try fields.network()
        image.compression = try ImageCompression(fields) ?? context.meta.compression
        image.platforms = try context.platforms(of: fields)
    }

    private func readConfig(into image: inout StapelImage) throws(ConfigError) {
        image.docker = try DockerSection.read(fields)
        let spec = try ImageSpecSection.read(fields, isOfProject: false)
        guard image.docker == nil || spec == nil else {
            throw fields.error(
                "docker", "an image can't have both `docker` and `imageSpec`.",
                hint: "Move the values of `docker` to `imageSpec.config`.")
        }
        image.imageSpec = context.imageSpec(written: spec, isFinal: image.final)
    }

    /// Paths, commands and variables reach the kernel as C strings, which would end there.
    private func refuseNUL(in node: YAMLNode, of key: String) throws(ConfigError) {
        var hasNUL = false
        switch node.content {
        case .scalar(let scalar): hasNUL = scalar.text.utf8.contains(0)
        case .sequence(let items): for item in items { try refuseNUL(in: item, of: key) }
        case .mapping(let pairs):
            hasNUL = pairs.contains { $0.key.utf8.contains(0) }
            for pair in pairs where !hasNUL { try refuseNUL(in: pair.value, of: pair.key) }
        }
        guard hasNUL else { return }
        throw context.source.error(node, "`\(key)` contains a NUL character.", hint: "Remove it.")
    }
}
