// A configuration that was rendered and can't be read: the error points into its text, so that people get the text, too.
import FoundationEssentials
import Projects

extension ProjectFlags {
    /// What `read` gives; the text of a configuration that it can't read is written to `--config-render-path` first.
    func keepingRendered<Value>(_ read: () throws -> Value) throws -> Value {
        do {
            return try read()
        } catch let error as ConfigError {
            if let configRenderPath, let text = error.renderedText {
                try Data(text.utf8).write(to: URL(fileURLWithPath: configRenderPath))
            }
            throw error
        }
    }
}
