// `weft mesh login`: a CI job tries its OIDC token, and may set up buildx with it.

import ArgumentParser
import CIEnvironment
import CommandSupport
import FoundationEssentials

struct MeshLoginCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "login", abstract: "Log a CI job in with its OIDC token, and set up buildx.",
        discussion: """
            $WEFT_MESH_JOIN names the nodes, and $WEFT_MESH_CA is the fingerprint of the mesh's CA and the token's \
            audience. With these two, builds log in by themselves; without --buildx, this command only tests that.

            The token is taken from $WEFT_OIDC_TOKEN, $WEFT_OIDC_TOKEN_FILE, GitHub Actions or \
            /var/run/secrets/weft/token, in this order.

            EXAMPLES
              weft mesh login
              weft mesh login --buildx && docker buildx bake --push
            """)

    @Flag(help: "Create a buildx builder with the job's certificate, and select it.")
    var buildx = false

    @Option(help: ArgumentHelp("Name of the builder (default: weft).", valueName: "name"))
    var builder: String?

    @Option(help: ArgumentHelp("The server for buildx (default: as the mesh says).", valueName: "host:port"))
    var buildxAddress: String?

    @Option(help: ArgumentHelp("CA of the server's certificate.", valueName: "file"), completion: .file())
    var buildxCa: String?

    @Option(
        help: ArgumentHelp("Where the builder's key goes (default: $RUNNER_TEMP, $TMPDIR or /tmp).", valueName: "dir"),
        completion: .directory)
    var tmpDir: String?

    func validate() throws {
        guard buildx || [builder, buildxAddress, buildxCa].allSatisfy({ $0 == nil }) else {
            throw ValidationError("--builder, --buildx-address and --buildx-ca require --buildx")
        }
    }

    func run() async throws {
        let environment = ProcessInfo.processInfo.environment
        let name = builder ?? "weft"
        let job =
            buildx
            ? try JobBuilder(name: name, address: buildxAddress, authorityFile: buildxCa, environment: environment)
            : nil
        let login = try await JobLogin.run(environment)
        guard let address = try await job?.create(with: login, in: tmpDir) else { return }
        Failure.note("buildx now uses the builder \(name), at \(address).")
    }
}
