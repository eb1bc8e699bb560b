// Adds a builder to buildx that calls a server with the certificate of a job's login.

import CommandSupport
package import Enrollment
import HTTPClient
import Linux
import PKI
import Settings
import SystemPackage

package struct JobBuilder {
    private static let timeout = Duration.seconds(60)

    private let name: String
    private let address: String?
    private let authorityFile: String?
    private let environment: [String: String]
    /// The command that runs buildx.
    private let program: [String]

    /// `address` and `authorityFile` replace what the mesh names.
    package init(name: String, address: String?, authorityFile: String?, environment: [String: String]) throws {
        self.name = name
        self.address = address
        self.authorityFile = authorityFile
        self.environment = environment.filter { !$0.value.isEmpty }
        let programs = [["docker-buildx"], ["buildx"], ["docker", "buildx"]]
        guard let program = programs.first(where: { (try? Command(user: $0[0], [])) != nil }) else {
            throw UsageError("--buildx needs docker with its buildx plugin, or buildx itself, in PATH")
        }
        self.program = program
    }

    /// Returns the server's address once buildx has reached it.
    /// - Parameter parent: of the directory with the key; nil: one that the runner deletes after the job, if there is one.
    package func create(with login: LoginClient.Login, in parent: String?) async throws -> String {
        guard let text = address ?? login.builder?.address else {
            throw UsageError(
                "`login.builders` of the mesh has no server for the class `\(login.issued.peer.classes.joined())`: "
                    + "add one, or pass --buildx-address")
        }
        guard let server = Endpoint(String(text.trimmingPrefix("tcp://"))) else {
            throw UsageError("the address of the server for buildx must be HOST:PORT, as in builder.example.com:7411")
        }
        let files = [("cacert", try authorities(login)), ("cert", login.issued.pem), ("key", try login.key.pem())]
        let directory = try JobDirectory(
            in: FilePath(parent ?? environment["RUNNER_TEMP"] ?? environment["TMPDIR"] ?? "/tmp"))
        var isCreated = false
        do {
            let options = try files.flatMap { option, text in
                let path = directory.path.appending(option + ".pem")
                try CertificateFiles.write(text, to: path, isSecret: true, replaces: false)
                // buildx reads the value as CSV.
                return ["--driver-opt", "\"\(option)=\(path.string.replacing("\"", with: "\"\""))\""]
            }
            // With `--node`, buildx updates a builder that an earlier login has left.
            try await run(
                ["create", "--name", name, "--node", name + "0", "--driver", "remote"] + options + [
                    "tcp://\(server)"
                ])
            isCreated = true
            // Unlike `inspect`, this fails when the server refuses the caller.
            try await run(
                ["du", "--builder", name], advice: ": check that \(server) is reachable, and the CA of its certificate")
            try await run(["use", name])
        } catch {
            if isCreated { try? await run(["rm", name]) }
            directory.remove()
            throw error
        }
        return "\(server)"
    }

    /// buildx trusts no CA of the host once it has a client certificate.
    private func authorities(_ login: LoginClient.Login) throws -> String {
        if let authorityFile { return try CertificateFiles.certificates(in: FilePath(authorityFile)) }
        if let named = login.builder?.authority { return named }
        let bundles = [environment["SSL_CERT_FILE"]].compactMap(\.self) + CertificatePlaces.systemBundles
        return login.authority.pem + (bundles.compactMap { try? CertificateFiles.read(FilePath($0)) }.first ?? "")
    }

    private func run(_ arguments: [String], advice: String = "") async throws {
        let title = "`\((program + arguments.prefix(1)).joined(separator: " "))`"
        do {
            let command = try Command(user: program[0], program.dropFirst() + arguments)
            let status = try await command.output(sharing: .errors, bytesMax: 64 << 20, timeout: Self.timeout).status
            guard status == .exited(0) else { throw UsageError("\(title) failed\(advice)") }
        } catch let error as CommandError { throw UsageError("\(title): \(error)\(advice)") }
    }
}
