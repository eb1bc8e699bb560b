// The arrow from files to a Project: find werf.yaml, render it, split it, read and check its documents.
import Images

package enum ProjectReader {
    /// - Parameters:
    ///   - environment: the process's variables; templates see those that giterminism allows.
    ///   - commit: what `.Commit` tells templates.
    package static func read(
        _ options: ProjectOptions, files: ProjectFileSet, environment: [String: String], commit: CommitFacts
    ) throws(ConfigError) -> Project {
        let (path, text) = try findConfig(options, files.config)
        let giterminism = try readGiterminism(options, files.others)
        try refuseIncludes(files.others, options.limits)
        let rendering = ConfigRendering(
            files: files, options: options, giterminism: giterminism, environment: environment, commit: commit)
        let (rendered, source) = try rendering.render(path, text)
        do throws(ConfigError) {
            return try read(rendered, from: source, options: options, giterminism: giterminism)
        } catch {
            var mistake = error
            mistake.renderedText = rendered
            throw mistake
        }
    }

    /// werf-giterminism.yaml, or what `--giterminism-config` names; as in werf nothing is allowed when there is no such file.
    package static func readGiterminism(
        _ options: ProjectOptions, _ files: any ProjectFiles
    ) throws(ConfigError) -> Giterminism {
        guard let path = RelativePath.clean(options.giterminismPath) else {
            throw ConfigError(
                file: "--giterminism-config", problem: "the path \(options.giterminismPath) is outside the project.")
        }
        guard let text = try ConfigFile.read(path, in: files, options.limits) else { return Giterminism() }
        let giterminism = try Giterminism(text: text, file: path, limits: options.limits)
        for warning in giterminism.warnings { options.warn?(warning.description) }
        return giterminism
    }

    // MARK: Files

    private static func findConfig(
        _ options: ProjectOptions, _ files: any ProjectFiles
    ) throws(ConfigError) -> (path: String, text: String) {
        if let written = options.configPath {
            guard let path = RelativePath.cleanClimbing(written) else {
                throw ConfigError(file: "--config", problem: "the path \(written) is outside the project.")
            }
            guard let text = try ConfigFile.read(path, in: files, options.limits) else {
                throw ConfigError(file: path, problem: "file not found in the project.")
            }
            return (path, text)
        }
        for path in ["werf.yaml", "werf.yml"] {
            if let text = try ConfigFile.read(path, in: files, options.limits) { return (path, text) }
        }
        throw ConfigError(
            file: "werf.yaml", problem: "neither werf.yaml nor werf.yml was found in the project.",
            hint: "Create one and commit it, or specify another file with --config.")
    }

    private static func refuseIncludes(_ files: any ProjectFiles, _ limits: ConfigLimits) throws(ConfigError) {
        let path = "werf-includes.yaml"
        guard let text = try ConfigFile.read(path, in: files, limits) else { return }
        let source = ConfigSource(file: path, limits: limits)
        var composer = YAMLComposer(source: source)
        guard let node = try composer.compose(text), let pair = node.pairs?.first else { return }
        throw source.error(
            pair.keyLine, pair.keyColumn, "includes from other repositories are not supported by this version of weft.")
    }

    // MARK: Documents

    private static func read(
        _ rendered: String, from source: ConfigSource, options: ProjectOptions, giterminism: Giterminism
    ) throws(ConfigError) -> Project {
        var meta: (document: MetaDocument, line: Int)?
        var documents: [(node: YAMLNode, text: String, stapelNames: [String]?)] = []
        var values = 0
        for document in ConfigDocuments.split(rendered) {
            var composer = YAMLComposer(source: source, firstLine: document.firstLine)
            guard let node = try composer.compose(document.text) else { continue }
            values += composer.values
            guard values <= options.limits.configValues else {
                let problem = "the file expands to more than \(options.limits.configValues) values."
                throw source.error(node, problem, hint: options.limits.hint)
            }
            let fields = try FieldReader(node, in: source, section: "a section")
            if fields.has("configVersion") {
                if let earlier = meta {
                    throw source.error(node, "there are two meta sections; the first is on line \(earlier.line).")
                }
                meta = (try MetaDocument(node, in: source, options: options), node.line)
            } else if fields.has("dockerfile") {
                documents.append((node, document.text, nil))
            } else if options.acceptsUnsupported, let names = try UnknownDocument.stapelNames(fields) {
                documents.append((node, document.text, names))
            } else {
                throw UnknownDocument.refusal(fields)
            }
        }
        guard let meta = meta?.document else {
            throw source.error(
                1, "there is no meta section.",
                hint: "Begin the file with `configVersion: 1`, `project: NAME` and `---`.")
        }
        let context = DocumentContext(
            source: source, options: options, giterminism: giterminism, meta: meta.meta,
            forcedPlatforms: try Platform.forced(options))
        let (images, sections) = try readImages(documents, context)
        var project = Project(
            name: meta.name, meta: meta.meta, images: images, rendered: rendered, configPath: source.file)
        project.sections = sections
        return project
    }

    private static func readImages(
        _ documents: [(node: YAMLNode, text: String, stapelNames: [String]?)], _ context: DocumentContext
    ) throws(ConfigError) -> ([DockerfileImage], [ImageSection]) {
        let limits = context.options.limits
        var images: [DockerfileImage] = []
        var sections: [ImageSection] = []
        var unread: Set<String> = []
        for (node, text, stapelNames) in documents {
            let read = stapelNames == nil ? try ImageDocument(node, context: context).images() : []
            images += read
            unread.formUnion(stapelNames ?? [])
            sections.append(ImageSection(names: stapelNames ?? read.map(\.name), text: text))
            guard images.count + unread.count <= limits.images else {
                throw context.source.error(
                    node, "a project can have \(limits.images) images at most.", hint: limits.hint)
            }
        }
        try ImageRelations(images: images, unread: unread).check()
        if !unread.isEmpty {
            context.options.warn?(
                "\(context.source.file): Stapel images (\(unread.count)) are not validated, and can't be built by this "
                    + "version of weft.")
        }
        return (images, sections)
    }
}
