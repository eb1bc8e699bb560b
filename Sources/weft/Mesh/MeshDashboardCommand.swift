// `weft mesh dashboard`.
import ArgumentParser
import CommandSupport
import Dashboard
import FoundationEssentials
import MeshAccess
import PKI
import Settings

struct MeshDashboardCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dashboard", abstract: "Show nodes, builds and logs in a browser.",
        discussion: """
            Serves the page on 127.0.0.1 until Ctrl-C, and reads the mesh with this client's certificate.

            EXAMPLES
              weft mesh dashboard            open the page
              weft mesh dashboard 2ca0780d   open one build
              weft mesh dashboard --token    print a token for the page that nodes serve
            """)

    @Argument(help: "ID of a build to open, or its beginning.")
    var build: String?

    @Option(help: ArgumentHelp("Port to listen on. Default: 5075, or a free one.", valueName: "number"))
    var port: UInt16?

    @Flag(help: "Only print the link; do not start a browser.")
    var noBrowser = false

    @Flag(help: "Print a read-only token with this client's rights, and exit.")
    var token = false

    @Option(
        help: ArgumentHelp("Lifetime of the token, at most that of the certificate. Default: 7d.", valueName: "time"))
    var ttl: String?

    @OptionGroup var flags: MeshFlags

    func validate() throws {
        guard token || ttl == nil else { throw ValidationError("--ttl needs --token") }
        guard !token || build == nil && port == nil else {
            throw ValidationError("--token takes neither a build nor --port")
        }
        _ = try lifetime()
    }

    private func lifetime() throws -> Int64 {
        guard let seconds = TimeSpan(ttl ?? "7d")?.duration.components.seconds, seconds > 0 else {
            throw ValidationError("--ttl=\(ttl ?? ""): expected a time of at least 1s, as in 12h or 30d")
        }
        return seconds
    }

    func run() async throws {
        try await flags.ask { client, _ in
            guard !token else { return try printToken(client.files.read()) }
            try await ClientDashboard(client).run(port: port.map { Int($0) }, build: build) { links in
                if flags.json { try? flags.show(["url": links.lasting]) } else { Output.line(links.lasting) }
                Failure.note("Serving the dashboard as \(client.own.name). Press Ctrl-C to stop.")
                guard !noBrowser else { return }
                do { try links.openInBrowser(ProcessInfo.processInfo.environment) } catch {
                    Failure.note("Warning: cannot start a browser (\(error)): open the link yourself")
                }
            }
        }
    }

    private func printToken(_ identity: MeshFiles.Read) throws {
        let now = Clock.seconds
        let expiry = now + min(try lifetime(), identity.peer.notAfter - now)
        let text = try ViewerToken.sign(identity.leaf, with: identity.key, until: expiry)
        guard !flags.json else { return try flags.show(["token": text, "expires": Clock.text(expiry)]) }
        Output.line(text)
        Failure.note("Valid until \(Clock.text(expiry)). Its holder can read all that \(identity.peer.name) can.")
    }
}
