// Who we are for a registry, in a form that can't be printed by accident.

/// A way to prove who we are. Printing or dumping it shows nothing.
package enum Credential: Equatable, Sendable, CustomStringConvertible, CustomDebugStringConvertible, CustomReflectable {
    case password(user: String, password: String)
    /// An OAuth 2 refresh token.
    case identityToken(String)
    /// A bearer token that goes to the registry as it is.
    case registryToken(String)

    /// Nil for a text that is not safe in a header.
    package init?(registryToken text: String) {
        guard TokenService.isToken(text) else { return nil }
        self = .registryToken(text)
    }

    package var description: String { "(credential)" }
    package var debugDescription: String { description }
    package var customMirror: Mirror { Mirror(self, children: []) }
}

/// Where credentials come from.
package protocol CredentialSource: Sendable {
    /// The credential for `host` (`docker.io`, `localhost:5000`) and a repository's path there; nil when there is none.
    func credential(for host: String, repository: String?) async throws -> Credential?

    /// What to try after a token server rejected that credential; nil for nothing.
    func fallback(for host: String, repository: String?) async throws -> CredentialFallback?

    /// Another login for the same repository, which may have rights that the first one lacks.
    func secondLogin(for host: String, repository: String?) async throws -> Credential?
}

extension CredentialSource {
    package func fallback(for host: String, repository: String?) async throws -> CredentialFallback? { nil }
    package func secondLogin(for host: String, repository: String?) async throws -> Credential? { nil }
}

package struct CredentialFallback: Sendable {
    /// Nil: anonymous access.
    let credential: Credential?
}

/// Always anonymous.
package struct NoCredentials: CredentialSource {
    package init() {}

    package func credential(for host: String, repository: String?) async -> Credential? { nil }
}

/// Credentials known from elsewhere, by host.
package struct FixedCredentials: CredentialSource {
    private let credentials: [String: Credential]

    package init(_ credentials: [String: Credential]) { self.credentials = credentials }

    package func credential(for host: String, repository: String?) async -> Credential? { credentials[host] }
}
