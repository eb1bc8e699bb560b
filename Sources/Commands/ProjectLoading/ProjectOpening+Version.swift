// Finds a project's version of werf without opening the project.
import FoundationEssentials
package import Projects

extension ProjectOpening {
    /// Returns the flag's version, or that of the comment in the configuration on disk. It is for `ci-env`, which runs
    /// before the variables that templates need are set, and also where there is no project.
    package func statedWerfVersion() throws -> WerfVersion {
        if let werfVersion { return werfVersion }
        for name in config.map({ [$0] }) ?? ["werf.yaml", "werf.yml"] {
            let path = name.hasPrefix("/") ? name : (dir ?? ".") + "/" + name
            guard let content = FileManager.default.contents(atPath: path) else { continue }
            return try VersionComment.version(in: String(decoding: content, as: UTF8.self), file: name) ?? .undecided
        }
        return .undecided
    }
}
