// `weft ca token`: a token for somebody who uses a node's registry without a certificate.
import ArgumentParser
import CommandSupport
import PKI
import SystemPackage

struct CATokenCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "token", abstract: "Create a token for logging in to a node's registry with docker login.",
        discussion: """
            EXAMPLES
              weft ca token ann --file users
              docker login -u ann -p weft_… a.example.com:5080

            The token is shown only once; the file stores its hash. Set `registry.auth.users` in the node's config to \
            this file.
            """)

    @Argument(help: "Name of the user or service account.")
    var name: String

    @Option(help: "File of user names and token hashes.", completion: .file())
    var file = "users"

    @Flag(help: "Replace the user's existing token.")
    var force = false

    func run() async throws {
        let path = FilePath(file)
        let text = try CertificateFiles.readIfPresent(path)
        var tokens = try text.map { try RegistryTokens($0, file: file) } ?? RegistryTokens()
        guard force || !tokens.names.contains(name) else {
            throw UsageError("`\(name)` already has a token in \(file). Pass --force to revoke and replace it.")
        }
        let token = try tokens.make(for: name)
        try CertificateFiles.write(tokens.text, to: path, isSecret: true, replaces: true)
        Output.line(token)
    }
}
