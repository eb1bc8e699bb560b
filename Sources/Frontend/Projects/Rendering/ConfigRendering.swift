// werf.yaml → the text after its templates: werf's functions and data on top of the template engine.
import Templates
import YAML

struct ConfigRendering {
    let files: ProjectFileSet
    let options: ProjectOptions
    let giterminism: Giterminism
    let environment: [String: String]
    let commit: CommitFacts
    let version: WerfVersion

    /// Returns the rendered text, where its lines stand, and a lookup that the versions of werf answer differently.
    func render(
        _ path: String, _ text: String
    ) throws(ConfigError) -> (text: String, source: ConfigSource, difference: VersionDifference?) {
        let lookups = TemplateFiles(
            files: files.templateFiles, includes: files.includes, options: options, version: version)
        var engine = TemplateEngine(limits: options.limits.templates)
        engine.debug = options.debug
        engine.host = options.templateHost
        engine.warn = options.warn
        addFunctions(to: &engine)
        do {
            for (name, file, text) in try templates() { try engine.add(text, as: name, file: file) }
            try engine.add(text, as: path)
            let rendered = try engine.render(path, data(lookups))
            let source = ConfigSource(file: path, rendered: !Self.keepsLines(text, rendered), limits: options.limits)
            let difference = lookups.includedPath.map {
                VersionDifference(
                    image: nil, location: ConfigLocation(file: path, line: 0),
                    text: "a template asks for \($0), which werf 3 finds in an include and werf 2 does not")
            }
            return (rendered, source, difference)
        } catch let error as TemplateError {
            throw Self.explain(error)
        } catch let error as ConfigError {
            throw error
        } catch {
            throw ConfigError(file: path, problem: "\(error)")
        }
    }

    private static func explain(_ error: TemplateError) -> ConfigError {
        let callers = error.callers.map { " (called from \($0))" }.joined()
        return ConfigError(
            file: error.file, line: error.line, column: error.column, problem: error.problem + callers)
    }

    /// Whether every line without an action still has its number.
    static func keepsLines(_ text: String, _ rendered: String) -> Bool {
        guard text.utf8.count != rendered.utf8.count || !text.utf8.elementsEqual(rendered.utf8) else { return true }
        let newline = UInt8(ascii: "\n")
        guard text.utf8.count(where: { $0 == newline }) == rendered.utf8.count(where: { $0 == newline }) else {
            return false
        }
        let before = text[...].utf8.split(separator: newline, omittingEmptySubsequences: false)
        let after = rendered[...].utf8.split(separator: newline, omittingEmptySubsequences: false)
        return zip(before, after).allSatisfy { old, new in
            old.elementsEqual(new) || String(Substring(old)).contains("{{")
        }
    }

    /// All `*.tmpl` files of the templates folder; a template's name is its path in that folder.
    private func templates() throws(ConfigError) -> [(name: String, file: String, text: String)] {
        guard let folder = RelativePath.cleanClimbing(options.templatesDirectory) else {
            throw ConfigError(
                file: "--config-templates-dir",
                problem: "the path \(options.templatesDirectory) is outside the project.")
        }
        let prefix = folder.isEmpty ? 0 : folder.utf8.count + 1
        var templates: [(String, String, String)] = []
        for path in try ConfigFile.templates(under: folder, in: files.templates) {
            guard let text = try ConfigFile.read(path, in: files.templates, options.limits) else { continue }
            templates.append((String(decoding: path.utf8.dropFirst(prefix), as: UTF8.self), path, text))
        }
        return try IncludedTemplates(files.includes, directory: folder, limits: options.limits)
            .around(templates, warn: options.warn)
    }

    private func data(_ lookups: TemplateFiles) -> TemplateValue {
        .map(of: [
            "Files": .object(lookups),
            "Env": .string(options.environmentName),
            "Commit": .map(of: [
                "Hash": .string(commit.hash),
                "Date": .map(of: ["Human": .string(commit.humanDate), "Unix": .string(String(commit.unixDate))]),
            ]),
        ])
    }

    // MARK: Functions

    private func addFunctions(to engine: inout TemplateEngine) {
        engine.define("env", arguments: 1...2) { (call) throws(FunctionFailure) in try environmentVariable(call) }
        engine.define("toYaml", arguments: 1...1) { (call) throws(FunctionFailure) in
            .string(try YAMLWriter.write(call.arguments[0], call.budget))
        }
        engine.define("fromYaml", arguments: 1...1) { (call) throws(FunctionFailure) in
            try parsed(call)
        }
        if let sha256 = options.sha256 {
            engine.define("sha256sum", arguments: 1...1) { (call) throws(FunctionFailure) in
                .string(sha256(try call.bytes(0)))
            }
        }
    }

    /// A variable that is set but empty gives way to the default, as in werf.
    private func environmentVariable(_ call: TemplateCall) throws(FunctionFailure) -> TemplateValue {
        let name = try call.text(0)
        let fallback = call.count == 2 ? try call.string(1) : nil
        guard options.looseGiterminism || giterminism.allowsEnvironmentVariable(name) else {
            throw FunctionFailure(
                "the environment variable \(name) is not allowed by giterminism. Add it to "
                    + "config.goTemplateRendering.allowEnvVariables of \(options.giterminismPath), "
                    + "or use --loose-giterminism.")
        }
        if let value = environment[name], !value.isEmpty || fallback == nil { return .string(value) }
        if let fallback { return .string(fallback) }
        guard options.looseGiterminism else {
            throw FunctionFailure(
                "the environment variable \(name) is not set. Set it, or give a default: env \"\(name)\" \"…\".")
        }
        return .string("")
    }

    /// Lenient, as in werf: the first document counts, and the last value of a repeated key.
    private func parsed(_ call: TemplateCall) throws(FunctionFailure) -> TemplateValue {
        guard let text = YAMLText.decode(try call.bytes(0)) else { throw FunctionFailure("the text is not UTF-8.") }
        try call.budget.spend(steps: text.utf8.count / TemplateBudget.parsedBytesPerStep)
        try call.budget.spend(bytes: text.utf8.count)
        var composer = YAMLComposer(source: ConfigSource(file: "the text", limits: options.limits), isLenient: true)
        let node: YAMLNode?
        do { node = try composer.compose(text) } catch { throw FunctionFailure("\(error)") }
        try call.budget.spend(elements: composer.values)
        guard let node, !node.isNull else { return .map(of: [:]) }
        guard case .mapping = node.content else { throw FunctionFailure("the text is \(node.kind), not a mapping.") }
        return node.templateValue
    }
}
