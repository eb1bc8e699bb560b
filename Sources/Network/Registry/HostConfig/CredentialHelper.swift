// Asks a `docker-credential-NAME` program, as Docker's client does: the host on its input, JSON on its output.
import GoCompat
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
        guard let output = try await run("get", input: host) else { return nil }
        let user: String
        let secret: String
        do {
            let answer = try JSONConfig.parse(Array(output.utf8))
            guard let written = try answer.string("Secret") else { throw ConfigError("no secret") }
            user = try answer.string("Username") ?? ""
            secret = written
        } catch {
            throw CredentialError.helper(name: name, reason: "its output isn't JSON with Username and Secret")
        }
        guard !secret.isEmpty else { return nil }
        return user == Self.tokenUser ? .identityToken(secret) : .password(user: user, password: secret)
    }

    func store(user: String, password: String, for server: String) async throws {
        let fields = [("ServerURL", server), ("Username", user), ("Secret", password)]
        let input = "{" + fields.map { "\"\($0)\":" + GoJSONString.quoted($1) }.joined(separator: ",") + "}"
        guard try await run("store", input: input) != nil else {
            throw CredentialError.helper(name: name, reason: "it did not store the login")
        }
    }

    /// Asks first: helpers disagree on how to answer the erasure of what they lack. False when it has no such login.
    func erase(_ server: String) async throws -> Bool {
        guard try await credential(for: server) != nil else { return false }
        return try await run("erase", input: server) != nil
    }

    /// The helper's output; nil when it says that it has no such login.
    private func run(_ action: String, input: String) async throws -> String? {
        guard !name.isEmpty, name.utf8.allSatisfy(Self.isNameByte) else {
            throw CredentialError.helper(
                name: name, reason: "its name may contain only letters, digits, dashes, dots and underscores")
        }
        do {
            let program = "docker-credential-" + name
            let command = try user?.command(program, [action]) ?? Command(user: program, [action])
            let (status, bytes) = try await command.output(
                input: Array(input.utf8), bytesMax: Self.answerBytesMax, timeout: timeout)
            let output = String(decoding: bytes, as: UTF8.self)
            if status == .exited(0) { return output }
            // The words that docker's client library compares with.
            if output.contains("credentials not found in native keychain") { return nil }
            throw CredentialError.helper(name: name, reason: "it \(status.text)")
        } catch let error as CommandError { throw CredentialError.helper(name: name, reason: error.description) }
    }

    static func isNameByte(_ byte: UInt8) -> Bool {
        switch byte {
        case 0x30...0x39, 0x41...0x5A, 0x61...0x7A, 0x2D, 0x2E, 0x5F: true
        default: false
        }
    }
}
