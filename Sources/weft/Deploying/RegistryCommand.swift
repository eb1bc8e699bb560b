// `weft cr`: logs in to container registries and out of them.
import ArgumentParser
import CommandSupport
import Registry
import SSH
import SystemPackage
import WerfFlags

struct RegistryCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cr", abstract: "Log in to a container registry, or out of it.",
        discussion: """
            EXAMPLES
              weft cr login -u ann --password-stdin registry.example.com < token
              weft cr logout registry.example.com
            """,
        subcommands: [Login.self, Logout.self])

    struct Login: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "login", abstract: "Check a login against a registry, and save it in the docker config.",
            discussion: """
                If the config names a credential helper, the password goes there. On a terminal, a missing user name \
                or password is asked for.

                EXAMPLES
                  weft cr login registry.example.com
                  weft cr login -u ann --password-stdin registry.example.com < token
                  weft cr login -u ann --insecure-registry 10.0.0.1:5000
                """)

        @Argument(help: "HOST or HOST:PORT.")
        var registry = LoginServer.dockerHub

        @Option(
            name: [.long, .customShort("u", allowingJoined: true)], help: ArgumentHelp("User name.", valueName: "name"))
        var username: String?

        @Option(
            name: [.long, .customShort("p", allowingJoined: true)], parsing: .unconditional,
            help: ArgumentHelp("Password or token; other users of this host can see it.", valueName: "text"))
        var password: String?

        @Flag(help: "Read the password from standard input.")
        var passwordStdin = false

        @OptionGroup(title: "Registry") var docker: DockerConfigFlags
        @OptionGroup(title: "Registry") var tls: RegistryTLSFlags
        @OptionGroup(title: "Output") var log: LogFlags

        static let environment =
            [
                EnvironmentFlag("--username", .text), EnvironmentFlag("--password", .text),
                EnvironmentFlag("--password-stdin", .isSet),
            ] + DockerConfigFlags.environment + RegistryTLSFlags.environment + LogFlags.environment

        func run() async throws {
            let server = try LoginServer(registry)
            let login = try RegistryLogin(server: server, user: readUser(), password: readPassword())
            try await login.verify(tls.configuration)
            let helper = try await docker.directory.save(login)
            DockerConfigFlags.warnOfOverride(server)
            guard !log.logQuiet else { return }
            let place = helper.map { "with docker-credential-\($0)" } ?? "in \(docker.directory.file), unencrypted"
            Output.line("Successful login to \(server.host); the password is saved \(place)")
        }

        private func readUser() throws -> String {
            if let username { return username }
            guard SSHHost.terminalPrompt != nil else { throw UsageError("specify the user with --username") }
            Failure.write("Username: ")
            return readLine() ?? ""
        }

        private func readPassword() throws -> String {
            if let password {
                guard passwordStdin else { return password }
                throw UsageError("--password (or WERF_PASSWORD) and --password-stdin exclude each other: use one")
            }
            if let prompt = SSHHost.terminalPrompt { return prompt("Password: ") ?? "" }
            guard passwordStdin else { throw UsageError("specify the password with --password-stdin or --password") }
            // Enough to tell a password that is too long from one with a line end.
            var bytes = try FileDescriptor.standardInput.read(upTo: RegistryLogin.passwordBytesMax + 3)
            for end in "\n\r".utf8 where bytes.last == end { bytes.removeLast() }
            guard let text = String(validating: bytes, as: UTF8.self) else {
                throw UsageError("the password on standard input is not UTF-8")
            }
            return text
        }
    }

    struct Logout: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "logout", abstract: "Remove a registry's login from the docker config and its helper.",
            discussion: """
                EXAMPLES
                  weft cr logout registry.example.com
                """)

        @Argument(help: "HOST or HOST:PORT.")
        var registry = LoginServer.dockerHub

        @OptionGroup(title: "Registry") var docker: DockerConfigFlags
        @OptionGroup(title: "Output") var log: LogFlags

        static let environment = DockerConfigFlags.environment + LogFlags.environment

        func run() async throws {
            let server = try LoginServer(registry)
            let isRemoved = try await docker.directory.remove(server)
            DockerConfigFlags.warnOfOverride(server)
            guard !log.logQuiet else { return }
            Output.line(isRemoved ? "Successful logout from \(server.host)" : "Not logged in to \(server.host)")
        }
    }
}
