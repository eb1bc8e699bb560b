// Turns the `docker` section into changes of an image's config (Stapel.md#the-docker-section).
import Dockerfiles
import GoCompat
package import Images
package import Projects
package import Stages

extension DockerDirectives {
    /// Whether it throws does not depend on `config`.
    package func changes(of config: ContainerConfig) throws(ConfigError) -> [ConfigChange] {
        var variables = Dictionary(config.environment.pairs.map { ($0.name, $0.value) }) { _, last in last }
        var changes: [ConfigChange] = [.volumes(volumes.filter { !$0.isEmpty }), .expose(try ports())]
        for (name, written) in environment.sortedPairs {
            let value = hasExactValues ? written : Self.expanded(written, variables)
            variables[name] = value
            changes.append(.environment(name: name, value: value))
        }
        for (name, written) in labels.sortedPairs {
            changes.append(.label(name: name, value: hasExactValues ? written : Self.expanded(written, variables)))
        }
        if !workingDirectory.isEmpty {
            let below = PathText.absolute(config.workingDirectory, from: "/")
            changes.append(
                .workingDirectory(PathText.absolute(Self.expanded(workingDirectory, variables), from: below)))
        }
        if !user.isEmpty { changes.append(.user(Self.expanded(user, variables))) }
        if !entrypoint.text.isEmpty {
            let arguments = Self.arguments(of: entrypoint)
            changes.append(.entrypoint(arguments == [""] ? [] : arguments, dropsCommand: false))
        }
        if !command.text.isEmpty { changes.append(.command(Self.arguments(of: command))) }
        return changes + (try check().map { [.healthcheck($0)] } ?? [])
    }

    private func ports() throws(ConfigError) -> [String] {
        var ports: Set<String> = []
        for word in expose.flatMap({ $0.split(whereSeparator: \.isWhitespace) }) {
            guard let named = PortText.ports(String(word)) else {
                throw location.error("`\(word)` in `EXPOSE` is not a port.", hint: PortText.hint)
            }
            ports.formUnion(named)
        }
        return ports.sorted()
    }

    private func check() throws(ConfigError) -> Images.Healthcheck? {
        guard !healthcheck.isEmpty else { return nil }
        guard case .healthcheck(let check) = Self.instruction("HEALTHCHECK", healthcheck) else {
            throw location.error(
                "`HEALTHCHECK` is not a health check.",
                hint: "Write it as in a Dockerfile: `NONE`, or options such as `--interval=30s`, `CMD` and a command.")
        }
        return Images.Healthcheck(check)
    }

    /// werf's docker backend reads a value as a Dockerfile does, its Buildah backend takes it literally. Variables, and
    /// quotes or backslashes that protect blanks, were written for the first; other quotes belong to the value.
    private static func expanded(_ value: String, _ variables: [String: String]) -> String {
        let isQuoted = value.count > 1 && value.first == value.last && ["\"", "'"].contains(value.first)
        let isWord = isQuoted || zip(value, value.dropFirst()).contains { $0 == "\\" && $1 == " " }
        guard isWord || value.contains("$") else { return value }
        return (try? Expander(quotes: isWord ? .remove : .ignore).word(value, variables)) ?? value
    }

    /// werf reads its unescaped text of a list as JSON. Where that fails, the items count as they were written.
    private static func arguments(of command: Command) -> [String] {
        if case .cmd(let line) = instruction("CMD", command.text), !line.prependsShell,
            command.items.map({ $0.count == line.arguments.count && !command.text.contains(where: \.isNewline) })
                ?? true
        {
            return line.arguments
        }
        return command.items ?? ["/bin/sh", "-c", command.text]
    }

    private static func instruction(_ keyword: String, _ text: String) -> Instruction? {
        let lines = text.split(whereSeparator: \.isNewline).map { $0.hasSuffix("\\") ? $0.dropLast() : $0 }
        let file = try? Dockerfile.parse("FROM scratch\n\(keyword) \(lines.joined(separator: " "))\n", name: "")
        return file?.stages.first?.instructions.first?.instruction
    }
}
