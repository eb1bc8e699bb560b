// The program's commands, and how each ends: errors on standard error, exit codes that scripts expect.
import ArgumentParser
import CommandSupport
import Commit
import FoundationEssentials
import Glibc

struct Weft: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "weft",
        abstract: "Build container images from werf.yaml and Dockerfiles.",
        discussion: """
            EXAMPLES
              weft build                               build all images locally
              weft build --repo localhost:5000/shop    build and publish to a registry
              weft build backend 'report/*'            build some images and dependencies
              weft run backend -- --help               run an image with arguments
              weft export backend --output oci:./b     export an image as an OCI layout
              weft explain plan                        show what would be built
              weft explain backend/RUN3                show why a stage is rebuilt
              weft digest src                          hash a directory
              weft ca init --node a=10.0.0.1 …         create certificates for a mesh
              weft node --config a.yaml                run a mesh node
              weft mesh status                         show the status of the nodes
              weft doctor                              check this host
              weft host cleanup --budget 20GiB         free disk space on this host
              weft synchronization --host 0.0.0.0      run a lock server for werf

            werf's flags can also be set as environment variables: --repo is WERF_REPO.

            Shell completions: weft --generate-completion-script bash (or zsh, fish).
            """,
        version: Program.version + (SourceCommit.id().map { " (commit \($0))" } ?? ""),
        subcommands: [
            BuildCommand.self, RunCommand.self, ExportCommand.self, ExplainCommand.self, ConfigCommand.self,
            StageCommand.self, DigestCommand.self, NodeCommand.self, MeshCommand.self, CACommand.self,
            HostCommand.self, DoctorCommand.self, SynchronizationCommand.self,
        ])

    /// Parses and runs; errors go to standard error, with the exit code that scripts expect.
    static func run(_ arguments: [String]) async {
        do {
            let read = try CommandLineReader(environment: ProcessInfo.processInfo.environment).read(arguments)
            for warning in read.warnings { Failure.note("Warning: " + warning) }
            let operands = DigestOperands(read.arguments)
            var command = operands.completed(try parseAsRoot(operands.arguments))
            if var command = command as? any AsyncParsableCommand {
                try await command.run()
            } else {
                try command.run()
            }
        } catch let error as CleanExit {
            exit(withError: error)
        } catch let error as ExitCode {
            Glibc.exit(error.rawValue)
        } catch {
            guard exitCode(for: error) == .validationFailure || exitCode(for: error) == .success else {
                Failure.print(error is CancellationError ? "the operation was cancelled" : "\(error)")
                Glibc.exit(1)
            }
            exit(withError: error)
        }
    }
}
