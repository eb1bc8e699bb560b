// A configuration that was rendered and can't be read: the error points into its text, so that people get the text, too.
import FoundationEssentials
package import Projects

extension ProjectOpening {
    /// `--config-render-path`: keeps the rendered configuration for a look.
    package func keepRendered(_ project: Projects.Project) throws {
        guard let configRenderPath else { return }
        try Data(project.rendered.utf8).write(to: URL(fileURLWithPath: configRenderPath))
    }

    /// What `read` gives; the text of a configuration that it can't read is written to `--config-render-path` first.
    package func keepingRendered<Value>(_ read: () throws -> Value) throws -> Value {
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
