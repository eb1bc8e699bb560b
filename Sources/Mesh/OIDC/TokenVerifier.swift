// Checks a token against the configured issuers, their keys and their rules.

import CommandSupport
package import Logging
package import PKI
package import Settings
import Synchronization
import Tasks

package final class TokenVerifier: Sendable {
    private let issuers = Mutex<[(settings: IssuerSettings, endpoint: IssuerEndpoint)]>([])
    private let audience: String
    private let environment: [String: String]
    private let logger: Logger
    /// Keys outlast a change of rules, but not one of where they come from.
    private let caches = Mutex<[IssuerEndpoint: KeyCache]>([:])
    private let fetches = SingleFlight<IssuerEndpoint>()
    private let start = ContinuousClock.now

    /// It accepts no token before `replaceIssuers`.
    package init(audience: String, environment: [String: String], logger: Logger) {
        self.audience = audience
        self.environment = environment
        self.logger = logger
    }

    /// Returns why some of them can't be used; those are left out.
    package func replaceIssuers(by settings: [IssuerSettings]) -> [any Error] {
        var usable: [(settings: IssuerSettings, endpoint: IssuerEndpoint)] = []
        var errors: [any Error] = []
        for issuer in settings {
            do {
                let endpoint = try IssuerEndpoint(issuer, environment: environment)
                guard !usable.contains(where: { $0.endpoint.url == endpoint.url }) else {
                    throw UsageError(
                        "an issuer in `login` has the `url` of this node's own cluster, which is also listed: keep one")
                }
                usable.append((issuer, endpoint))
            } catch { errors.append(error) }
        }
        issuers.withLock { [usable] in $0 = usable }
        caches.withLock { [usable] in $0 = $0.filter { endpoint, _ in usable.contains { $0.endpoint == endpoint } } }
        return errors
    }

    /// Throws `LoginRefusal` and `CancellationError`. Only a token with a valid signature learns anything about the rules.
    package func grant(for text: String, denied: DenyList) async throws -> LoginGrant {
        let token = try IDToken(text)
        guard let issuer = issuers.withLock({ $0 }).first(where: { $0.endpoint.url == token.issuer }) else {
            throw LoginRefusal("the token's \(token.claims.described("iss")), which is not in `login.issuers`")
        }
        try token.requireAudience(audience)
        try token.requireCurrent(now: Clock.seconds)
        try token.requireSignature(by: try await keys(of: issuer.endpoint, for: token.keyID))
        return try LoginGrant(token.claims, issuer.settings, denied: denied, now: Clock.seconds)
    }

    private var now: Duration { start.duration(to: .now) }

    private func keys(of issuer: IssuerEndpoint, for keyID: String?) async throws -> KeySet {
        func cache() -> KeyCache { caches.withLock { $0[issuer] ?? KeyCache() } }
        if cache().fetchDelay(for: keyID, now: now) != nil {
            try await fetches.share(issuer) {
                guard let delay = cache().fetchDelay(for: keyID, now: now) else { return }
                try await Task.sleep(for: delay)
                // Not cancelled with its caller, who could otherwise start any number of fetches by hanging up.
                await Task { await refresh(issuer) }.value
            }
        }
        return try cache().keys(for: keyID, now: now)
    }

    private func refresh(_ issuer: IssuerEndpoint) async {
        var keys: KeySet?
        do {
            keys = try await Deadline.within(
                IssuerEndpoint.timeout, otherwise: UsageError("the request timed out"), issuer.fetchKeys)
        } catch {
            logger.warning("cannot get an issuer's keys", metadata: ["issuer": "\(issuer.url)", "reason": "\(error)"])
        }
        caches.withLock { [keys] in $0[issuer, default: KeyCache()].record(keys, now: now) }
    }
}
