// A document with `dockerfile`: one image per name, all with the same fields.

struct ImageDocument {
    let fields: FieldReader
    let context: DocumentContext

    static let keys = [
        "image", "dockerfile", "context", "contextAddFile", "contextAddFiles", "target", "args", "addHost", "network",
        "staged", "final", "cacheVersion", "platform", "secrets", "dependencies", "imageSpec", "ssh", "compression",
    ]

    init(_ node: YAMLNode, context: DocumentContext) throws(ConfigError) {
        fields = try FieldReader(node, in: context.source, section: "the image section")
        self.context = context
    }

    func images() throws(ConfigError) -> [DockerfileImage] {
        try fields.allow(Self.keys)
        let directory = try contextDirectory()
        var image = DockerfileImage(
            name: "", dockerfile: try dockerfile(from: directory), location: context.source.location(fields.node))
        image.context = directory
        try readBuild(into: &image)
        try readAddedFiles(into: &image)
        image.secrets = try SecretList(fields, context: context).secrets
        image.ssh = try SSHSource(fields)
        image.dependencies = try DependencyList.dockerfile(fields)
        try checkArguments(of: image)
        image.imageSpec = context.imageSpec(
            written: try ImageSpecSection.read(fields, isOfProject: false), isFinal: image.final)
        return try fields.imageNames().map { name in
            image.name = name
            return image
        }
    }

    private func dockerfile(from directory: String) throws(ConfigError) -> String {
        guard let written = try fields.string("dockerfile"), !written.isEmpty else {
            throw fields.error("dockerfile", "`dockerfile` can't be empty.")
        }
        guard let path = RelativePath.cleanClimbing(written), !path.isEmpty,
            RelativePath.clean(RelativePath.join(directory, path))?.isEmpty == false
        else {
            throw fields.error(
                "dockerfile", "`dockerfile` must be a file inside the project: \(written).",
                hint: "Write its path relative to `context`.")
        }
        return path
    }

    private func readBuild(into image: inout DockerfileImage) throws(ConfigError) {
        image.final = try fields.bool("final") ?? true
        image.cacheVersion = try fields.nonEmpty("cacheVersion") ?? context.meta.cacheVersion
        image.target = try fields.nonEmpty("target")
        image.network = try fields.network()
        image.staged = try fields.bool("staged") ?? context.meta.staged
        if context.options.forceStaged { image.staged = true }
        image.addHost = try hosts()
        image.args = try arguments()
        image.compression = try ImageCompression(fields) ?? context.meta.compression
        image.platforms = try context.platforms(of: fields)
    }

    private func hosts() throws(ConfigError) -> [String] {
        let entries = try fields.stringOrStrings("addHost") ?? []
        for (text, node) in entries where HostEntry(text) == nil {
            throw fields.source.error(
                node, "`\(text)` in `addHost` is not HOST:ADDRESS or HOST=ADDRESS.",
                hint: "ADDRESS is an IPv4 or IPv6 address or `host-gateway`, as in `gateway:10.0.0.1`.")
        }
        return entries.map(\.text)
    }

    private func arguments() throws(ConfigError) -> [BuildArgument] {
        guard let node = fields.node("args") else { return [] }
        guard let pairs = node.pairs else {
            throw fields.error("args", "`args` must be a mapping, not \(node.kind).")
        }
        var arguments: [BuildArgument] = []
        for pair in pairs {
            guard let scalar = pair.value.scalar else {
                throw fields.source.error(
                    pair.value, "the build argument `\(pair.key)` must be a scalar, not \(pair.value.kind).")
            }
            let value = if case .null = scalar.resolved { "" } else { scalar.text }
            arguments.append(BuildArgument(name: pair.key, value: value, werfValue: scalar.printed))
            guard value != scalar.printed else { continue }
            // The warning leaves the value out, since a template may have taken it from a secret variable.
            let problem =
                "weft passes the build argument `\(pair.key)` \(value.isEmpty ? "empty" : "as it is written"). werf reads it "
                + "as \(scalar.resolved.kind), and passes another text."
            context.options.warn?(
                fields.source.error(pair.value, problem, hint: "Put the value in quotes.").description)
        }
        return arguments.sorted { Array($0.name.utf8).lexicographicallyPrecedes(Array($1.name.utf8)) }
    }

    private func checkArguments(of image: DockerfileImage) throws(ConfigError) {
        let names = Set(image.args.map(\.name))
        for target in image.dependencies.flatMap(\.imports).map(\.targetBuildArg) where names.contains(target) {
            throw fields.error(
                "args", "the build argument `\(target)` is set by `args` and by a `targetBuildArg` of `dependencies`.")
        }
    }
}

extension ImageDocument {
    private func contextDirectory() throws(ConfigError) -> String {
        guard let written = try fields.string("context") else { return "" }
        guard let path = RelativePath.clean(written) else {
            throw fields.error("context", "`context` must be a path inside the project: \(written).")
        }
        return path
    }

    private func readAddedFiles(into image: inout DockerfileImage) throws(ConfigError) {
        let single = try fields.stringOrStrings("contextAddFile") ?? []
        let several = try fields.stringOrStrings("contextAddFiles") ?? []
        guard single.isEmpty || several.isEmpty else {
            throw fields.error(
                "contextAddFile", "`contextAddFile` and `contextAddFiles` can't be used together.",
                hint: "Move everything into `contextAddFiles`.")
        }
        for (written, node) in single + several {
            guard let path = RelativePath.clean(written) else {
                throw fields.source.error(node, "`contextAddFiles` takes paths inside the context: \(written).")
            }
            let full = RelativePath.join(image.context, path)
            guard context.options.looseGiterminism || context.giterminism.allowsContextAddFile(full) else {
                throw context.forbidden(
                    node, "the context file `\(full)`", by: "config.dockerfile.allowContextAddFiles")
            }
            image.contextAddFiles.append(path)
        }
    }
}
