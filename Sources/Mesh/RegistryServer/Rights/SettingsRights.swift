// Rights by a node's settings: finds out who asks, and then which line lets them.
import Digests
import HTTPMessages
import Settings
import Synchronization

package final class SettingsRights: RegistryRights {
    private let current: Mutex<RightsSettings>
    /// Whom a verified certificate stands for: its name, and `class:NAME` for each class; empty when it counts for nothing.
    private let certificateNames: @Sendable ([UInt8]) -> Set<String>
    private let now: @Sendable () -> ContinuousClock.Instant
    private let tokens = IssuedTokens()

    /// The service name that clients repeat when they ask for a token.
    private static let service = "weft"

    package init(
        _ settings: RightsSettings, certificateNames: @escaping @Sendable ([UInt8]) -> Set<String> = { _ in [] },
        now: @escaping @Sendable () -> ContinuousClock.Instant = { .now }
    ) {
        current = Mutex(settings)
        self.certificateNames = certificateNames
        self.now = now
    }

    /// Tokens that were given for credentials of before end with them.
    package func replace(by settings: RightsSettings) {
        guard settings != current.withLock({ $0 }) else { return }
        current.withLock { $0 = settings }
        tokens.removeAll()
    }

    private var settings: RightsSettings { current.withLock { $0 } }

    private enum Identity: Hashable {
        case nobody
        case user(String)
        case certificate(Set<String>)
        /// Credentials that are wrong.
        case unknown
    }

    // MARK: What is asked

    package func may(_ action: RegistryAction, _ repo: RepoName?, _ asker: RegistryAsker) async -> RightsAnswer {
        let identity = identity(asker)
        guard identity != .unknown else { return unauthorized(action, repo, asker) }
        guard let repo else { return mayComeIn(identity, asker) }
        if isGranted(action, repo, identity) { return .allowed }
        if identity == .nobody, hasCredentials { return unauthorized(action, repo, asker) }
        return .denied(reason: "permission denied: no rule allows you to \(action.rawValue) here")
    }

    /// Clients send no credentials after `/v2/` has allowed them in. So everybody who could have some is asked for them there,
    /// and gets a token without, too.
    private func mayComeIn(_ identity: Identity, _ asker: RegistryAsker) -> RightsAnswer {
        guard identity == .nobody else { return .allowed }
        let isInvited = asker.asksHowToLogIn && hasCredentials && Credentials(asker.authorization) == .none
        return !isInvited && settings.grants.contains { $0.who == .anyone } ? .allowed : unauthorized(.pull, nil, asker)
    }

    /// These images belong to the user of the host, so no class, scope or role in the mesh gives a right to them.
    package func mayReadLocalImages(_ asker: RegistryAsker) -> Bool {
        let identity = identity(asker)
        return identity != .unknown && settings.localImageReaders.contains { Self.isMeant(identity, by: $0) }
    }

    package func token(for asker: RegistryAsker) async -> RegistryToken? {
        switch identity(asker) {
        case .unknown: return nil
        case .nobody, .certificate: return RegistryToken(text: IssuedTokens.anonymous, seconds: IssuedTokens.seconds)
        case .user(let user):
            var generator = SystemRandomNumberGenerator()
            return RegistryToken(
                text: tokens.make(for: user, now: now(), using: &generator), seconds: IssuedTokens.seconds)
        }
    }

    private var hasCredentials: Bool { !settings.tokens.isEmpty }

    private func isGranted(_ action: RegistryAction, _ repo: RepoName, _ identity: Identity) -> Bool {
        settings.grants.contains { grant in
            grant.actions.contains(action) && Self.isMeant(identity, by: grant.who) && grant.repos.matches(repo.text)
        }
    }

    private static func isMeant(_ identity: Identity, by who: RightsSettings.Who) -> Bool {
        switch (who, identity) {
        case (.anyone, _): true
        case (.anyoneKnown, .user), (.anyoneKnown, .certificate): true
        case (.user(let name), .user(let user)): name == user
        case (.certificate(let name), .certificate(let own)): own.contains(name)
        default: false
        }
    }

    private func unauthorized(_ action: RegistryAction, _ repo: RepoName?, _ asker: RegistryAsker) -> RightsAnswer {
        guard let origin = asker.origin else { return .unauthorized(challenge: "Basic realm=\"\(settings.realm)\"") }
        var challenge = "Bearer realm=\"\(origin)/v2/token\",service=\"\(Self.service)\""
        if let repo {
            let actions = action == .push ? "pull,push" : action.rawValue
            challenge += ",scope=\"repository:\(repo):\(actions)\""
        }
        return .unauthorized(challenge: challenge)
    }

    // MARK: Who asks

    private func identity(_ asker: RegistryAsker) -> Identity {
        switch Credentials(asker.authorization) {
        case .none: break
        case .unreadable: return .unknown
        case .bearer(IssuedTokens.anonymous): break
        case .bearer(let token): return user(token).map(Identity.user) ?? .unknown
        case .basic(let user, let password):
            return isRight(password, of: user) ? .user(user) : .unknown
        }
        guard let names = asker.caller.certificate.map(certificateNames), !names.isEmpty else { return .nobody }
        return .certificate(names)
    }

    private func user(_ token: String) -> String? {
        if let user = tokens.user(token, now: now()) { return user }
        let hash = Self.hash(token)
        // All of them are looked at: the time says nothing about which one it was.
        return settings.tokens.reduce(String?.none) { found, record in record.isRight(hash) ? record.user : found }
    }

    private static func hash(_ token: String) -> [UInt8] {
        var hasher = Digests.Hasher(.sha256)
        hasher.update(Array(token.utf8))
        return hasher.finish()
    }

    /// A token may come as a password, since some clients know only those.
    private func isRight(_ password: [UInt8], of user: String) -> Bool {
        let hash = Self.hash(String(decoding: password, as: UTF8.self))
        return settings.tokens.reduce(false) { $1.isRight(hash) && $1.user == user || $0 }
    }
}
