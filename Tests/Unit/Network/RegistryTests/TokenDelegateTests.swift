// Who fetches a token when both a delegate and this host can.
import Images
import Synchronization
import TestSupport
import Testing

@testable import Registry

private final class Delegate: TokenDelegate {
    let realms = Mutex<[String?]>([])
    private let answer: DelegatedToken

    init(_ answer: DelegatedToken) { self.answer = answer }

    func credential(for host: String, repository: String?) async -> Credential? { nil }

    func token(for host: String, realm: String?, service: String?, scopes: [String], timeout: Duration) async
        -> DelegatedToken
    {
        realms.withLock { $0.append(realm) }
        return answer
    }
}

@Suite(.tags(.io)) struct `A token delegate` {
    private let clock = JumpingClock()

    /// The registry accepts the tokens `own` and `delegated`, and lists the one that it got as its tag.
    private func withRegistry(
        _ delegate: Delegate, realmHost: String = "127.0.0.1", tokenStatus: Int = 200,
        _ body: @Sendable (RegistryClient, RepositoryName) async throws -> Void
    ) async throws {
        try await ScriptedServer.run({ request, _ in
            if request.path == "/token" { return .json(tokenStatus, #"{"token":"own","expires_in":300}"#) }
            for token in ["own", "delegated"] where request.headers["authorization"] == "Bearer " + token {
                return .json(200, #"{"tags":["\#(token)"]}"#)
            }
            let realm = "http://\(realmHost):\(request.headers["host"]?.split(separator: ":").last ?? "")/token"
            return .answer(401, ["WWW-Authenticate": #"Bearer realm="\#(realm)""#])
        }) { server in
            var configuration = RegistryConfiguration.test(clock)
            configuration.credentials = delegate
            try await withClient(configuration) { try await body($0, RepositoryName("\(server.host)/app")) }
        }
    }

    @Test func `is asked again when its token expires, and never for a node`() async throws {
        let delegate = Delegate(.fetched("delegated", expiresIn: 300))
        try await withRegistry(delegate) { client, repository in
            for count in [1, 1, 2] {
                #expect(try await client.tags(of: repository) == ["delegated"])
                #expect(delegate.realms.withLock { $0.count } == count)
                clock.advance(by: .seconds(150))
            }
            let shared = try await client.sharedToken(for: repository)
            #expect(shared == .granted(.registryToken("own")))
        }
    }

    @Test(arguments: [
        DelegatedToken.declined, .failed(reason: "no route"), .fetched("a\r\nb", expiresIn: 60),
        .fetched("rejected", expiresIn: .max),
    ])
    func `without a usable token leaves it to this host`(answer: DelegatedToken) async throws {
        try await withRegistry(Delegate(answer)) { client, repository in
            let tags = try await client.tags(of: repository)
            #expect(tags == ["own"])
        }
    }

    @Test func `that times out is waited for once`() async throws {
        let delegate = Delegate(.timedOut)
        try await withRegistry(delegate) { client, repository in
            _ = try await client.tags(of: repository)
            clock.advance(by: .seconds(300))
            _ = try await client.tags(of: repository)
        }
        #expect(delegate.realms.withLock { $0.count } == 1)
    }

    @Test func `is not told of a token server that may get no login`() async throws {
        let delegate = Delegate(.fetched("delegated", expiresIn: 60))
        try await withRegistry(delegate, realmHost: "localhost") { _ = try await $0.tags(of: $1) }
        #expect(delegate.realms.withLock { $0 } == [nil])
    }

    @Test func `has its reason in the error`() async throws {
        try await withRegistry(Delegate(.failed(reason: "no route")), tokenStatus: 401) { client, repository in
            let error = try await registryError { _ = try await client.tags(of: repository) }
            #expect(error?.description.hasSuffix("The client got no token either: no route.") == true)
        }
    }
}
