// Tokens that the owner of a login fetches, so that the login need not leave its host.

import Images
import Synchronization

/// A source of credentials that also asks token servers itself, perhaps with logins that it does not give out.
package protocol TokenDelegate: CredentialSource {
    /// - Parameter realm: nil where no login may be sent to the token server; only a stored token can be the answer then.
    func token(for host: String, realm: String?, service: String?, scopes: [String], timeout: Duration) async throws
        -> DelegatedToken
}

package enum DelegatedToken: Equatable, Sendable {
    /// `expiresIn` is in seconds.
    case fetched(String, expiresIn: Int64)
    /// The delegate leaves tokens to this host.
    case declined
    /// The token server answered 401.
    case denied
    case failed(reason: String)
    case timedOut
}

/// Gets a token from the delegate or by this host's own request, whichever works: either may be the only one that reaches
/// or trusts the token server.
final class TokenRoutes: Sendable {
    /// While this host's own request is still to come: a firewall may drop the delegate's packets.
    private static let firstTimeout = Duration.seconds(10)
    /// As in BuildKit.
    private static let lastTimeout = Duration.seconds(60)

    private let delegate: any TokenDelegate
    /// Registries for which the delegate has timed out. The order of the routes is reversed for them.
    private let slowHosts = Mutex<Set<String>>([])

    init(_ delegate: any TokenDelegate) { self.delegate = delegate }

    /// The two logins begin with different routes, so a registry that rejects the token of one is shown that of the other.
    func token(
        _ question: TokenQuestion, as login: Login, _ asked: Asked, own: () async throws -> TokenService.Token
    ) async throws -> TokenService.Token {
        let isSlow = slowHosts.withLock { $0.contains(question.endpoint.name) }
        var answer = login == (isSlow ? .second : .first) ? try await ask(question, Self.firstTimeout, asked) : nil
        if let token = answer?.token { return token }
        do {
            return try await own()
        } catch var error as RegistryError {
            if answer == nil || answer == .timedOut { answer = try await ask(question, Self.lastTimeout, asked) }
            if let token = answer?.token { return token }
            if answer == .denied, error.kind == .unreachable || error.isTLSFailure {
                // No outage to wait for; after a denied mount the layer is uploaded.
                throw RegistryError(
                    .unauthorized, asked, status: 401, reason: "the token server doesn't accept the client's login")
            }
            if let failure = answer?.failure {
                error.advice = (error.advice.map { $0 + " " } ?? "") + "The client got no token either: \(failure)."
            }
            throw error
        }
    }

    private func ask(_ question: TokenQuestion, _ timeout: Duration, _ asked: Asked) async throws -> DelegatedToken {
        let host = question.endpoint.name
        let isSafe = (try? TokenService.realm(question, hasCredential: true, asked)) != nil
        let answer = try await delegate.token(
            for: host, realm: isSafe ? question.realm : nil, service: question.service, scopes: question.scopes,
            timeout: timeout)
        if answer == .timedOut { slowHosts.withLock { _ = $0.insert(host) } }
        return isSafe || answer.token != nil ? answer : .declined
    }
}

extension DelegatedToken {
    fileprivate var token: TokenService.Token? {
        guard case .fetched(let text, let expiresIn) = self, TokenService.isToken(text) else { return nil }
        return TokenService.Token(text: text, lifetime: TokenService.lifetime(expiresIn: expiresIn))
    }

    /// What the error of this host's own request does not tell.
    fileprivate var failure: String? {
        switch self {
        case .fetched: "the response contains none"
        case .declined, .denied: nil
        case .failed(let reason): PrintableText.escaped(Sentence.withoutPeriod(reason))
        case .timedOut: "it timed out"
        }
    }
}
