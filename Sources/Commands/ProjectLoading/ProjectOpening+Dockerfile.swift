// Points from a directory that has a Dockerfile and no werf.yaml to `weft docker build`.
import CommandSupport
import FoundationEssentials
import Git
import Projects

extension ProjectOpening {
    /// Runs `open`; an error that says there is no project gets the pointer.
    package func pointingToDockerBuild<Value>(_ open: () throws -> Value) throws -> Value {
        do { return try open() } catch {
            guard Self.isMissingProject(error), hasOnlyDockerfile else { throw error }
            throw UsageError(
                "\(error)\nTo build the Dockerfile without a werf.yaml, run `weft docker build \(dir ?? ".")`.")
        }
    }

    private var hasOnlyDockerfile: Bool {
        func has(_ name: String) -> Bool { FileManager.default.fileExists(atPath: (dir ?? ".") + "/" + name) }
        return config == nil && has("Dockerfile") && !has("werf.yaml") && !has("werf.yml")
    }

    private static func isMissingProject(_ error: any Error) -> Bool {
        switch error as? GitError {
        case .notARepository, .noCommits, .programMissing: true
        default: (error as? ConfigError)?.isMissingConfig == true
        }
    }
}
