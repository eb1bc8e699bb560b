// The arrow from files to a Project: find werf.yaml, render it, split it, read and check its documents.
import Images

package enum ProjectReader {
    /// - Parameters:
    ///   - environment: the process's variables; templates see those that giterminism allows.
    ///   - commit: what `.Commit` tells templates.
    package static func read(
        _ options: ProjectOptions, files: ProjectFileSet, environment: [String: String], commit: CommitFacts
    ) throws(ConfigError) -> Project {
        let (path, text) = try findConfig(options, files)
        let giterminism = try readGiterminism(options, files.others)
        let stated: WerfVersion? =
            if let given = options.werfVersion { given } else { try VersionComment.version(in: text, file: path) }
        func read(renderedFor version: WerfVersion) throws(ConfigError) -> (Project, VersionDifference?) {
            let rendering = ConfigRendering(
                files: files, options: options, giterminism: giterminism, environment: environment, commit: commit,
                version: version)
            let (rendered, source, difference) = try rendering.render(path, text)
            do throws(ConfigError) {
                var project = try Self.read(
                    rendered, from: source, options: options, giterminism: giterminism, stated: stated)
                if let difference { project.differences.append(difference) }
                return (project, difference)
            } catch {
                var mistake = error
                mistake.renderedText = rendered
                throw mistake
            }
        }
        let (first, difference) = try read(renderedFor: stated ?? .undecided)
        // The keys are known only after the templates, which may have seen what werf 2 does not.
        let isOutdated = stated == nil && first.werfVersion == .two && difference != nil
        let project = try isOutdated ? read(renderedFor: .two).0 : first
        if project.werfVersion == .three, let key = project.keyOfWerf2 {
            options.warn?("\(key.location): werf 3 rejects \(key.text), so it can't deploy this project.")
        }
        return project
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

    /// The project's werf.yml goes before an included werf.yaml.
    private static func findConfig(
        _ options: ProjectOptions, _ files: ProjectFileSet
    ) throws(ConfigError) -> (path: String, text: String) {
        var paths = ["werf.yaml", "werf.yml"]
        if let written = options.configPath {
            guard let path = RelativePath.cleanClimbing(written) else {
                throw ConfigError(file: "--config", problem: "the path \(written) is outside the project.")
            }
            paths = [path]
        }
        for source in [files.config] + files.includes.map(\.alone) {
            for path in paths {
                if let text = try ConfigFile.read(path, in: source, options.limits) { return (path, text) }
            }
        }
        let place = files.includes.isEmpty ? "the project" : "the project or its includes"
        guard options.configPath == nil else {
            throw ConfigError(file: paths[0], problem: "file not found in \(place).")
        }
        var error = ConfigError(
            file: "werf.yaml", problem: "neither werf.yaml nor werf.yml was found in \(place).",
            hint: "Create one and commit it, or specify another file with --config.")
        error.isMissingConfig = true
        throw error
    }

    // MARK: Documents

    private static func read(
        _ rendered: String, from source: ConfigSource, options: ProjectOptions, giterminism: Giterminism,
        stated: WerfVersion?
    ) throws(ConfigError) -> Project {
        var meta: (document: MetaDocument, line: Int)?
        var list: ImageList?
        // Only those before the meta section wait: the trees of a large file are not all held at once.
        var waiting: [(fields: FieldReader, text: String)] = []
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
                let read = try MetaDocument(node, in: source, options: options)
                meta = (read, node.line)
                list = try ImageList(
                    context: DocumentContext(
                        source: source, options: options, giterminism: giterminism, meta: read.meta,
                        forcedPlatforms: try Platform.forced(options)), meta: fields)
            } else if fields.has("dockerfile") || StapelDocument.ownKeys.contains(where: fields.has) {
                waiting.append((fields, document.text))
            } else {
                throw UnknownDocument.error(fields)
            }
            guard list != nil else { continue }
            for (fields, text) in waiting { try list?.add(fields, text: text) }
            waiting = []
        }
        guard let meta = meta?.document, var list = list.take() else {
            throw source.error(
                1, "there is no meta section.",
                hint: "Begin the file with `configVersion: 1`, `project: NAME` and `---`.")
        }
        try list.resolve()
        let version = stated ?? list.keys.version
        var project = Project(
            name: meta.name, meta: meta.meta, images: try list.images(for: version), rendered: rendered,
            configPath: source.file)
        project.werfVersion = version
        project.isWerfVersionStated = stated != nil
        project.keyOfWerf2 = list.keys.ofTwo
        if stated == nil, version != .three { project.differences = try list.differences() }
        project.defaultPlatformImages = list.defaultPlatformImages
        project.sections = list.sections
        project.allowsCustomTags = options.looseGiterminism || giterminism.allowsCustomTags
        return project
    }
}
