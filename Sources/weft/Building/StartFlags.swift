// The flags of `weft run` that say what starts in the container, and how.
import ArgumentParser
import CommandSupport
import ImageCommands

struct StartFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Override the image's ENTRYPOINT and ignore its CMD; an empty value clears it.", valueName: "program"))
    var entrypoint: String?

    @Flag(help: "Run /bin/sh instead of the image's command; it reads commands from standard input, without a prompt.")
    var shell = false

    @Flag(
        help: "Run /bin/bash instead of the image's command; it reads commands from standard input, without a prompt.")
    var bash = false

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp(
            "Options of docker run, separated by spaces: -e, --env-file, -v, --mount, -w, -u, --network and others.",
            valueName: "options"))
    var dockerOptions: String?

    @Flag(help: "Build the image, then print the equivalent docker run command instead of running it.")
    var dryRun = false

    func program(_ arguments: [String], _ options: DockerOptions) throws -> ContainerProgram {
        guard entrypoint == nil || options.entrypoint == nil else {
            throw UsageError("--entrypoint is also given in --docker-options: remove one of them")
        }
        return try ContainerProgram(
            entrypoint: entrypoint ?? options.entrypoint, shell: shell, bash: bash, arguments: arguments)
    }
}
