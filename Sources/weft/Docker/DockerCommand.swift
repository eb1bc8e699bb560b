// `weft docker`: the commands that stand in for docker's, and how their command lines are read.
import ArgumentParser
import DockerFlags

struct DockerCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "docker", abstract: "Build a Dockerfile with docker's flags, without git or werf.yaml.",
        subcommands: [DockerBuildCommand.self])

    /// Docker's names for `docker build`.
    private static let buildPaths = [["build"], ["buildx", "build"], ["image", "build"], ["builder", "build"]]

    /// Nil for another command. werf's flags and variables, which `FlagResolver` adds, do not apply here.
    static func read(_ arguments: [String], environment: [String: String]) throws -> FlagResolver.Outcome? {
        guard arguments.first == configuration.commandName,
            let path = buildPaths.first(where: { arguments.dropFirst().starts(with: $0) })
        else { return nil }
        let written = try DockerArguments(Array(arguments.dropFirst(1 + path.count)))
        let inherited = EnvironmentFlags.arguments(
            of: DockerHostFlags.environment, in: environment, given: written.given)
        var outcome = FlagResolver.Outcome(arguments: ["docker", "build"] + inherited + written.canonical)
        outcome.warnings = written.warnings
        return outcome
    }
}
