// What `weft run` starts in a container: a program and its arguments, the image's own or others, as `docker run` has it.
import CommandSupport
package import Images

package struct ContainerProgram {
    /// Nil: the image's own; empty: none.
    private let entrypoint: String?
    private let arguments: [String]
    private let isShell: Bool

    /// - Parameters:
    ///   - shell: as werf has it, /bin/sh in the place of the entrypoint; it reads commands.
    ///   - bash: the same with /bin/bash.
    package init(entrypoint: String? = nil, shell: Bool = false, bash: Bool = false, arguments: [String] = []) throws {
        let named = [entrypoint, shell ? "/bin/sh" : nil, bash ? "/bin/bash" : nil].compactMap { $0 }
        guard named.count <= 1 else {
            throw UsageError("--entrypoint, --shell and --bash are mutually exclusive")
        }
        guard arguments.isEmpty || !(shell || bash) else {
            throw UsageError(
                "--shell and --bash read commands from standard input and take no arguments after --: to run a single "
                    + "command, use --entrypoint /bin/sh -- -c COMMAND")
        }
        guard entrypoint != "" || !arguments.isEmpty else {
            throw UsageError("an empty --entrypoint requires a command after --")
        }
        self.entrypoint = named.first
        self.arguments = arguments
        isShell = shell || bash
    }

    /// The line of werf's `--dry-run`, which quotes nothing.
    package func dockerCommand(options: String, image: String) -> String {
        let given = DockerOptions.words(of: options)
        var words = ["docker", "run"]
        if isShell { words.append("-ti") }
        words += given.isEmpty ? ["--rm"] : given
        if let entrypoint { words.append("--entrypoint=" + entrypoint) }
        return (words + [image] + arguments).joined(separator: " ")
    }

    /// The program and its arguments. An entrypoint that was asked for drops the image's CMD, too: that was made for the
    /// image's own (moby, daemon/commit.go).
    package func words(in config: ContainerConfig, of image: String) throws -> [String] {
        if let entrypoint { return (entrypoint.isEmpty ? [] : [entrypoint]) + arguments }
        let words = (config.entrypoint ?? []) + (arguments.isEmpty ? config.command ?? [] : arguments)
        guard !words.isEmpty else {
            throw UsageError("the image \(image) has neither ENTRYPOINT nor CMD: pass a command after --")
        }
        return words
    }
}
