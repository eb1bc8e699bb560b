// A user name and password for a registry, and the check that the registry accepts them.
import Images

/// A registry as `docker login` takes it: a scheme and a path are dropped.
package struct LoginServer: Equatable, Sendable {
    /// As `RepositoryName.registry` has it.
    package let host: String

    package static let dockerHub = RepositoryName.dockerHub

    package init(_ text: String) throws(LoginError) {
        host = AuthKey(text).host
        // The text is not shown: it may be a password that was typed in the wrong place, or hold one.
        guard (try? RepositoryName(host.uppercased() + "/name")) != nil else {
            throw LoginError("the registry must be HOST or HOST:PORT, such as registry.example.com")
        }
    }

    /// The commands that log in to `host`, for an error's advice. A host may lack Docker.
    static func commands(for host: String) -> String { "\"docker login \(host)\" or \"weft cr login \(host)\"" }

    /// Its name in config.json and for credential helpers.
    var key: String { host == RepositoryName.dockerHub ? AuthConfig.dockerHubKey : host }
}

package struct RegistryLogin: Sendable, CustomReflectable {
    package let server: LoginServer
    package let user: String
    let password: String

    /// Headers of this size pass common proxies; the tokens of cloud registries have a few thousand bytes.
    package static let passwordBytesMax = 32 << 10

    package init(server: LoginServer, user: String, password: String) throws(LoginError) {
        guard !user.isEmpty, !user.utf8.contains(UInt8(ascii: ":")) else {
            throw LoginError("the user name can't be empty or contain a colon")
        }
        guard (1...Self.passwordBytesMax).contains(password.utf8.count) else {
            throw LoginError(
                password.isEmpty
                    ? "the password is empty" : "the password is longer than \(Self.passwordBytesMax) bytes")
        }
        self.server = server
        self.user = user
        self.password = password
    }

    package var customMirror: Mirror { Mirror(self, children: ["server": server, "user": user]) }

    /// Asks the registry with this login alone. A registry that lets anybody in accepts any.
    package func verify(_ configuration: RegistryConfiguration) async throws {
        var configuration = configuration
        configuration.credentials = FixedCredentials([server.host: .password(user: user, password: password)])
        let client = RegistryClient(configuration)
        var failure: (any Error)?
        do { try await client.ping(server.host) } catch { failure = error }
        try await client.shutdown()
        guard var error = failure as? RegistryError, error.isDenied, !error.isUnsafeTokenServer else {
            if let failure { throw failure }
            return
        }
        error.advice = nil
        throw LoginError(
            "the login of \(PrintableText.quoted(user)) to \(server.host) was rejected; check the user name and the "
                + "password. \(error)")
    }
}

/// Why a login can't be checked, saved or removed. It never holds a password.
package struct LoginError: Error, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}
