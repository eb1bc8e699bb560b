// Knows how each registry wants to be asked, and keeps the tokens that it was given.
import HTTPClient
import Images
import Tasks

/// Makes the Authorization header of requests to registries.
actor Authorizer {
    private struct TokenKey: Hashable {
        let origin: String
        let scope: Scope
        let login: Login
    }

    private struct PasswordKey: Hashable {
        let host: String
        let repository: String?
        let login: Login
    }

    /// Of a registry's token server, or Basic's value.
    private struct Token {
        let text: String
        /// On the clock of `Timing`.
        let end: Duration
    }

    private let tokens: TokenService
    private let credentials: any CredentialSource
    /// Nil unless `credentials` is a `TokenDelegate`.
    private let routes: TokenRoutes?
    private let timing: Timing
    /// What each origin asked for last.
    private var challenges: [String: Challenge] = [:]
    private var kept: [TokenKey: Token] = [:]
    private let gate = SingleFlight<TokenKey>()
    /// What 401 responses named beyond the scope of their request: ACR wants `metadata_read` for a listing.
    private var extraScopes: [TokenKey: [String]] = [:]
    private var passwords: [PasswordKey: Token] = [:]
    private let passwordGate = SingleFlight<PasswordKey>()

    /// Most tokens kept; when there are more, all are forgotten and asked for again.
    private static let tokensMax = 10_000
    private static let extraScopesMax = 8
    /// A password is asked for again after so long: its helper is a program that is started each time.
    static let passwordLifetime = Duration.seconds(60)

    init(_ exchange: HTTPExchange, _ configuration: RegistryConfiguration) {
        tokens = TokenService(exchange, configuration)
        credentials = configuration.credentials
        routes = (configuration.credentials as? any TokenDelegate).map(TokenRoutes.init)
        timing = configuration.timing
    }

    /// The header's value for a request to `endpoint`; nil when it hasn't asked for one.
    ///
    /// `rejected` is a value that was answered with 401: it isn't given again, and nil then means "nothing better".
    func header(_ endpoint: Endpoint, _ scope: Scope, as login: Login, rejected: String?, _ asked: Asked) async throws
        -> String?
    {
        let origin = endpoint.address.hostAndPort
        switch challenges[origin] {
        case nil: return nil
        case .basic:
            let key = PasswordKey(host: endpoint.name, repository: scope.repository, login: login)
            return try await passwordGate.run(key) { try await basic(key, rejected: rejected, asked) }
        case .bearer(let realm, let service, _):
            let key = TokenKey(origin: origin, scope: scope, login: login)
            return try await gate.run(key) {
                if let token = kept[key], token.end > timing.now(), "Bearer " + token.text != rejected {
                    return "Bearer " + token.text
                }
                let scopes = scope.texts + (extraScopes[key] ?? [])
                let question = TokenQuestion(endpoint: endpoint, realm: realm, service: service, scopes: scopes)
                let answer = try await routedToken(question, scope, login, asked)
                keep(Token(text: answer.text, end: timing.now() + answer.lifetime), key)
                return "Bearer " + answer.text
            }
        }
    }

    /// A new token for `scope` alone, if it may go to another host. `now`: Unix seconds.
    ///
    /// Never a delegate's token: that may be, or contain, a login which this host has not seen and so cannot look for.
    func sharedToken(_ endpoint: Endpoint, _ scope: Scope, as login: Login, now: Int64, _ asked: Asked) async throws
        -> SharedToken
    {
        guard case .bearer(let realm, let service, _)? = challenges[endpoint.address.hostAndPort],
            let path = scope.repository
        else { return .withheld(reason: "the registry issues no tokens") }
        let question = TokenQuestion(endpoint: endpoint, realm: realm, service: service, scopes: scope.texts)
        do {
            let (answer, shown) = try await token(question, scope, routes == nil ? login : .first, asked)
            return SharedToken(answer.text, expiresIn: answer.expiresIn, path: path, credentials: shown, now: now)
        } catch let error as RegistryError where error.isDenied && routes != nil {
            return .withheld(reason: "the caller has no valid password for the whole registry")
        }
    }

    /// False for a registry that has not asked for a login.
    func hasSecondLogin(_ endpoint: Endpoint, _ scope: Scope, _ asked: Asked) async throws -> Bool {
        guard challenges[endpoint.address.hostAndPort] != nil else { return false }
        return try await credential(.second, endpoint.name, scope.repository, asked) != nil
    }

    /// Whether a request that was denied may pass as the other `Login`.
    func hasAlternative(_ endpoint: Endpoint, _ scope: Scope, _ asked: Asked) async throws -> Bool {
        if routes != nil { usesTokens(endpoint) } else { try await hasSecondLogin(endpoint, scope, asked) }
    }

    func usesTokens(_ endpoint: Endpoint) -> Bool {
        if case .bearer? = challenges[endpoint.address.hostAndPort] { true } else { false }
    }

    private func routedToken(_ question: TokenQuestion, _ scope: Scope, _ login: Login, _ asked: Asked) async throws
        -> TokenService.Token
    {
        guard let routes else { return try await token(question, scope, login, asked).token }
        return try await routes.token(question, as: login, asked) {
            try await token(question, scope, .first, asked).token
        }
    }

    /// An expired login in a file of podman, say, must not block what the primary config or anybody may read.
    private func token(
        _ question: TokenQuestion, _ scope: Scope, _ login: Login, _ asked: Asked
    ) async throws -> (token: TokenService.Token, shown: [Credential]) {
        let host = question.endpoint.name
        let path = scope.repository
        let first = try await credential(login, host, path, asked)
        do {
            return (try await request(question, scope, as: first, asked), [first].compactMap(\.self))
        } catch let error as RegistryError where error.isDenied {
            guard let second = try await lookUp(asked, { try await credentials.fallback(for: host, repository: path) }),
                second.credential != first
            else { throw error }
            do {
                let token = try await request(question, scope, as: second.credential, asked)
                return (token, [first, second.credential].compactMap(\.self))
            } catch let other as RegistryError where other.isDenied { throw error }
        }
    }

    /// Quay answers 400 to an action other than `pull`, `push` and `*` (its endpoints/v2/v2auth.py), and lets a token for
    /// pushing delete.
    private func request(_ question: TokenQuestion, _ scope: Scope, as credential: Credential?, _ asked: Asked)
        async throws -> TokenService.Token
    {
        do {
            return try await tokens.token(question, as: credential, asked)
        } catch let error as RegistryError where error.status == 400 && scope.actions == .delete {
            guard let path = scope.repository else { throw error }
            var narrower = question
            narrower.scopes = Scope(path, .push).texts + question.scopes.filter { !scope.texts.contains($0) }
            return try await tokens.token(narrower, as: credential, asked)
        }
    }

    private func basic(_ key: PasswordKey, rejected: String?, _ asked: Asked) async throws -> String? {
        if let known = passwords[key], known.end > timing.now(), known.text != rejected { return known.text }
        passwords[key] = nil
        guard let value = try await credential(key.login, key.host, key.repository, asked)?.header, value != rejected
        else { return nil }
        if passwords.count >= Self.tokensMax { passwords.removeAll() }
        passwords[key] = Token(text: value, end: timing.now() + Self.passwordLifetime)
        return value
    }

    private func credential(_ login: Login, _ host: String, _ path: String?, _ asked: Asked) async throws -> Credential?
    {
        switch login {
        case .first: try await lookUp(asked) { try await credentials.credential(for: host, repository: path) }
        case .second: try await lookUp(asked) { try await credentials.secondLogin(for: host, repository: path) }
        }
    }

    /// Takes the challenges of a 401 that came from `endpoint` itself; false when none of them is understood.
    func learn(_ offered: [Challenge], from endpoint: Endpoint, for scope: Scope, as login: Login) -> Bool {
        guard let first = offered.first else { return false }
        let key = TokenKey(origin: endpoint.address.hostAndPort, scope: scope, login: login)
        challenges[key.origin] = first
        guard case .bearer(_, _, let named?) = first else { return true }
        let known = extraScopes[key] ?? []
        let new = scope.missing(from: named).filter { !known.contains($0) }
        guard !new.isEmpty else { return true }
        if extraScopes.count >= Self.tokensMax { extraScopes.removeAll() }
        extraScopes[key] = (known + new).suffix(Self.extraScopesMax)
        kept[key] = nil
        return true
    }

    private func keep(_ token: Token, _ key: TokenKey) {
        if kept.count >= Self.tokensMax { kept.removeAll() }
        kept[key] = token
    }

    private func lookUp<Value>(_ asked: Asked, _ work: () async throws -> Value) async throws -> Value {
        do {
            return try await work()
        } catch let error as CancellationError {
            throw error
        } catch {
            throw RegistryError(.unauthorized, asked, reason: Sentence.withoutPeriod("\(error)"))
        }
    }
}

extension Credential {
    /// For a registry without a token server.
    fileprivate var header: String? {
        switch self {
        case .password(let user, let password): BasicHeader.value(user: user, password: password)
        case .registryToken(let token): "Bearer " + token
        case .identityToken: nil
        }
    }
}
