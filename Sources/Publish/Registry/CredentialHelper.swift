// Asks a `docker-credential-NAME` program, as Docker's client does: the host on its input, JSON on its output.
import FoundationEssentials
import Linux
import Logging

struct CredentialHelper {
    let name: String
    let timeout: Duration
    let logger: Logger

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
        guard let answer = try? JSONDecoder().decode(HelperAnswer.self, from: Data(output.utf8)) else {
            throw CredentialError.helper(name: name, reason: "its output isn't JSON with Username and Secret")
        }
        guard !answer.secret.isEmpty else { return nil }
        return answer.username == Self.tokenUser
            ? .identityToken(answer.secret) : .password(user: answer.username, password: answer.secret)
    }

    private func run(asking host: String) async throws -> (ExitStatus, String) {
        do {
            let (status, bytes) = try await Command(user: "docker-credential-" + name, ["get"])
                .output(input: Array(host.utf8), bytesMax: Self.answerBytesMax, timeout: timeout)
            return (status, String(decoding: bytes, as: UTF8.self))
        } catch let error as CommandError { throw CredentialError.helper(name: name, reason: error.description) }
    }

    private static func isNameByte(_ byte: UInt8) -> Bool {
        switch byte {
        case 0x30...0x39, 0x41...0x5A, 0x61...0x7A, 0x2D, 0x2E, 0x5F: true
        default: false
        }
    }
}

private struct HelperAnswer: Decodable {
    let username: String
    let secret: String

    enum CodingKeys: String, CodingKey {
        case username = "Username"
        case secret = "Secret"
    }
}
