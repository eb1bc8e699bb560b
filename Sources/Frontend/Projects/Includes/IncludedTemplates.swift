// The templates that includes bring, named and ordered as werf does, so that a project renders the same.
import YAML

struct IncludedTemplates {
    typealias Template = (name: String, file: String, text: String)

    /// Each file whose path begins with the templates directory, named by that path; a later one's `define` wins.
    private var byPath: [Template] = []
    /// Names inside the directory, as the project's own templates have them.
    private var aliases: [Template] = []

    init(_ includes: [any IncludedFiles], directory: String, limits: ConfigLimits) throws(ConfigError) {
        var seen: Set<String> = []
        for include in includes {
            for path in include.paths
            where path.utf8.starts(with: (directory.isEmpty ? "." : directory).utf8) && seen.insert(path).inserted {
                let file = include.title(of: path)
                guard let bytes = try ConfigFile.bytes(path, in: include.alone, limits) else { continue }
                guard let text = YAMLText.decode(bytes) else {
                    guard path.hasSuffix(".tmpl") else { continue }
                    throw ConfigError(file: file, problem: "the file is not UTF-8 text.")
                }
                byPath.append((path, file, text))
                guard path.hasPrefix(directory + "/") else { continue }
                aliases.append(
                    (String(decoding: path.utf8.dropFirst(directory.utf8.count + 1), as: UTF8.self), file, text))
            }
        }
    }

    /// All templates in the order in which they are parsed. Aliases come first: they replace nothing that werf has.
    func around(_ own: [Template], warn: (@Sendable (String) -> Void)?) -> [Template] {
        if byPath.isEmpty { return own }
        let names = Set(own.map(\.name))
        let paths = Set(own.map(\.file))
        for template in byPath where paths.contains(template.name) {
            warn?(
                "\(template.file): its `define` blocks replace those of the project's file with that path, as in werf. "
                    + "To use the project's, add the file to `excludePaths` in \(Include.configPath).")
        }
        return aliases.filter { !names.contains($0.name) } + own + byPath
    }
}
