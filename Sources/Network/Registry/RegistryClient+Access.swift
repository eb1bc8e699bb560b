// Authorizes requests, and tells a lack of permission from a 401 or 403 for something that does not exist yet.
import HTTPClient
import HTTPTypes
package import Images
import Synchronization

extension RegistryClient {
    /// Says that this client will push to `repository`, so that reading may ask for the permission to push.
    package func expectPush(to repository: RepositoryName) { pushTargets.withLock { _ = $0.insert(repository) } }

    /// As `expectPush`, but throws if this host's files forbid or redirect such pushes. Each push checks that again.
    package func requirePush(to repository: RepositoryName) throws(RegistryError) {
        try mirrors.checkPush(to: repository)
        expectPush(to: repository)
    }

    /// A token with which another host can push to `repository`. The registry must have challenged this client before.
    package func sharedToken(for repository: RepositoryName) async throws -> SharedToken {
        let asked = Asked(what: "get a token for \(repository)", host: repository.registry)
        let endpoint = try await endpoint(of: repository, asked)
        let login = try await pushingLogin(repository, endpoint, asked)
        return try await authorizer.sharedToken(
            endpoint, Scope(repository.path, .push), as: login, now: configuration.now() / 1_000, asked)
    }

    /// A token server gives a reader a token without `push` and no error, so only a write tells two logins apart. The empty
    /// upload is left to expire: cancelling it takes the right to delete.
    private func pushingLogin(_ repository: RepositoryName, _ endpoint: Endpoint, _ asked: Asked) async throws -> Login
    {
        let scope = Scope(repository.path, .push)
        if let known = logins.accepted(by: endpoint, for: scope) { return known }
        guard try await authorizer.hasSecondLogin(endpoint, scope, asked) else { return .first }
        let probe = Request(.post, endpoint.api("\(repository.path)/blobs/uploads/"))
        await exchange.discard(try await perform(probe, endpoint, scope, asked))
        let login = logins.accepted(by: endpoint, for: scope) ?? .first
        logins.note(login, acceptedBy: endpoint, for: scope)
        return login
    }

    func isPushTarget(_ repository: RepositoryName) -> Bool { pushTargets.withLock { $0.contains(repository) } }

    /// One sending of `request`, repeated only to authorize it.
    ///
    /// Quay denies reading a repository that does not exist, and creates it when a token for pushing is requested. That
    /// token is the second choice, as a token server may reject it for a user who can only read.
    func authorized(_ request: Request, _ endpoint: Endpoint, _ scope: Scope, _ asked: Asked) async throws -> Answer {
        guard request.address.isSameOrigin(as: endpoint.address) else { return try await exchange.send(request, asked) }
        let repository = scope.repository.flatMap { try? RepositoryName(endpoint.name + "/" + $0) }
        if scope.actions == .push, let repository { try mirrors.checkPush(to: repository) }
        guard !endpoint.isMirror, scope.actions == .pull, let repository, isPushTarget(repository)
        else { return try await send(request, endpoint, scope, asked) }
        let first: Result<Answer, RegistryError>
        do {
            let answer = try await send(request, endpoint, scope, asked)
            guard [401, 403].contains(answer.status), await authorizer.usesTokens(endpoint) else { return answer }
            first = .success(answer)
        } catch let error as RegistryError where error.isDenied {
            first = .failure(error)
        }
        do {
            let answer = try await send(request, endpoint, Scope(repository.path, .push), asked)
            if case .success(let denied) = first { await exchange.discard(denied) }
            return answer
        } catch let error as RegistryError where error.isDenied {
            return try first.get()
        }
    }

    /// With the login that was accepted last, and after a denial by the registry itself with the other one.
    private func send(_ request: Request, _ endpoint: Endpoint, _ scope: Scope, _ asked: Asked) async throws -> Answer {
        let login = logins.accepted(by: endpoint, for: scope) ?? .first
        let first = try await send(request, endpoint, scope, as: login, asked)
        guard [401, 403].contains(first.status), first.address.isSameOrigin(as: endpoint.address),
            try await authorizer.hasAlternative(endpoint, scope, asked)
        else { return first }
        let second: Answer
        do {
            second = try await send(request, endpoint, scope, as: login.other, asked)
        } catch let error as RegistryError where error.isDenied { return first }
        guard second.status != 401 else {
            await exchange.discard(second)
            return first
        }
        // A 404 after a 403 proves no right: some registries hide what a login may not read, others deny what is missing.
        if second.status < 300 || first.status == 401 { logins.note(login.other, acceptedBy: endpoint, for: scope) }
        await exchange.discard(first)
        return second
    }

    /// At most `authorizationRoundsMax` times.
    private func send(_ request: Request, _ endpoint: Endpoint, _ scope: Scope, as login: Login, _ asked: Asked)
        async throws -> Answer
    {
        var request = request
        request.route = endpoint.route
        var header = try await authorizer.header(endpoint, scope, as: login, rejected: nil, asked)
        var round = 1
        while true {
            if let header { request.headers[.authorization] = header }
            let answer = try await exchange.send(request, asked)
            // A 401 from where a redirect led to is no question of the registry's.
            guard answer.status == 401, answer.address.isSameOrigin(as: endpoint.address),
                round < configuration.bounds.authorizationRoundsMax,
                await authorizer.learn(
                    Challenge.parse(answer.headers[values: .wwwAuthenticate]), from: endpoint, for: scope, as: login),
                let next = try await authorizer.header(endpoint, scope, as: login, rejected: header, asked),
                next != header
            else { return answer }
            await exchange.discard(answer)
            header = next
            round += 1
        }
    }

    /// The result of `read`; an error that `isNotFound` when the registry denies a tag that its listing lacks.
    ///
    /// Artifactory's virtual repositories answer 403 for a missing tag. The denial stands if the tag is listed, or if the
    /// listing fails.
    func checkingDenial<Value>(
        of target: ManifestTarget, in repository: RepositoryName, _ asked: Asked, _ read: () async throws -> Value
    ) async throws -> Value {
        guard case .tag(let tag) = target else { return try await read() }
        let isTarget = isPushTarget(repository)
        do {
            return try await read()
        } catch let denial as RegistryError where denial.kind == .forbidden || (denial.isDenied && isTarget) {
            var listed: [String] = []
            do {
                listed = try await tags(of: repository)
            } catch let error as RegistryError {
                guard error.isNotFound, isTarget else { throw denial }
            }
            // Another build may have pushed it between the two requests.
            if listed.contains(tag) { return try await read() }
            throw RegistryError(
                .notFound, asked, status: denial.status, codes: denial.codes,
                reason: "not found: access is denied, and the repository lists no such tag")
        }
    }
}

extension RegistryError {
    /// The registry or its token server said no.
    var isDenied: Bool { (kind == .unauthorized || kind == .forbidden) && status != nil }
}
