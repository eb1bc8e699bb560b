// Reads files of a configuration as text, bounded; and turns whatever reading throws into an error that names the file.
import YAML

enum ConfigFile {
    /// nil when there is no such file.
    static func read(_ path: String, in files: any ProjectFiles, _ limits: ConfigLimits) throws(ConfigError) -> String?
    {
        guard let bytes = try bytes(path, in: files, limits) else { return nil }
        guard let text = YAMLText.decode(bytes) else {
            throw ConfigError(file: path, problem: "the file is not UTF-8 text.")
        }
        return text
    }

    /// nil when there is no such file.
    static func bytes(_ path: String, in files: any ProjectFiles, _ limits: ConfigLimits) throws(ConfigError)
        -> [UInt8]?
    {
        guard let bytes = try attempt(path, { try files.read(path) }) else { return nil }
        guard bytes.count <= limits.fileBytes else {
            throw ConfigError(
                file: path, problem: "the file is longer than \(limits.fileBytes) bytes.", hint: limits.hint)
        }
        return bytes
    }

    static func templates(under folder: String, in files: any ProjectFiles) throws(ConfigError) -> [String] {
        try attempt(folder) { try files.list(under: folder, suffix: ".tmpl") }
    }

    private static func attempt<Value>(_ path: String, _ body: () throws -> Value) throws(ConfigError) -> Value {
        do {
            return try body()
        } catch let error as ConfigError {
            throw error
        } catch {
            throw ConfigError(file: path, problem: "\(error)")
        }
    }
}
