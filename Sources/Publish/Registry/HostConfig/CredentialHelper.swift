// Asks a `docker-credential-NAME` program, as Docker's client does: the host on its input, JSON on its output.
import Linux

struct CredentialHelper {
    let name: String
    let timeout: Duration
    /// Nil: it runs as this process does.
    var user: UserAccount?

    /// Most of a helper's answer that is read, in bytes.
    static let answerBytesMax = 64 << 10
    /// The user name that says "the secret is an identity token".
    private static let tokenUser = "<token>"

    /// Nil when the helper knows nobody for `host`.
    func credential(for host: String) async throws -> Credential? {
        guard !name.isEmpty, name.utf8.allSatisfy(Self.isNameByte) else {
            throw CredentialError.helper(
                name: name, reason: "its name may contain only letters, digits, dashes, dots and underscores")
        }
        let (status, output) = try await run(asking: host)
        guard status == .exited(0) else {
            // The words that docker's client library compares with.
            if output.contains("credentials not found in native keychain") { return nil }
            throw CredentialError.helper(name: name, reason: "it \(status.text)")
        }
        let user: String
        let secret: String
        do {
            let answer = try JSONConfig.parse(Array(output.utf8))
            guard let written = try answer.string("Secret") else { throw ConfigError("no secret") }
            (user, secret) = (try answer.string("Username") ?? "", written)
        } catch {
            throw CredentialError.helper(name: name, reason: "its output isn't JSON with Username and Secret")
        }
        guard !secret.isEmpty else { return nil }
        return user == Self.tokenUser ? .identityToken(secret) : .password(user: user, password: secret)
    }

    private func run(asking host: String) async throws -> (ExitStatus, String) {
        do {
            let program = "docker-credential-" + name
            let command = try user?.command(program, ["get"]) ?? Command(user: program, ["get"])
            let (status, bytes) = try await command.output(
                input: Array(host.utf8), bytesMax: Self.answerBytesMax, timeout: timeout)
            return (status, String(decoding: bytes, as: UTF8.self))
        } catch let error as CommandError { throw CredentialError.helper(name: name, reason: error.description) }
    }

    static func isNameByte(_ byte: UInt8) -> Bool {
        switch byte {
        case 0x30...0x39, 0x41...0x5A, 0x61...0x7A, 0x2D, 0x2E, 0x5F: true
        default: false
        }
    }
}
