// Registries that name their own scopes, or that deny what does not exist yet.
import Digests
import Images
import TestSupport
import Testing

@testable import Registry

@Suite(.tags(.io)) struct `Denied requests` {
    /// A token is the query that it was requested with. Listing needs `action`, and the challenge names `named`.
    private static func tokenRegistry(needs action: String, named: String) -> ScriptedServer.Script {
        { request, _ in
            if request.path == "/token" { return .json(200, #"{"token":"\#(request.target)"}"#) }
            if request.headers["authorization"]?.contains(action) == true { return .json(200, #"{"tags":["v1"]}"#) }
            let realm = "http://\(request.headers["host"] ?? "")/token"
            return .answer(401, ["WWW-Authenticate": #"Bearer realm="\#(realm)",scope="\#(named)""#])
        }
    }

    @Test func `get the scope that the challenge names, once`() async throws {
        let named = "repository:app:pull repository:app:metadata_read"
        try await ScriptedServer.run(Self.tokenRegistry(needs: "metadata_read", named: named)) { server in
            try await withClient { client in
                let repository = try RepositoryName("\(server.host)/app")
                for _ in 0..<2 { #expect(try await client.tags(of: repository) == ["v1"]) }
                #expect(
                    server.requests.filter { $0.path == "/token" }.map(\.target)
                        == ["/token?scope=repository:app:pull&scope=repository:app:metadata_read"])
            }
        }
    }

    @Test func `ask for push only where a push follows`() async throws {
        try await ScriptedServer.run(Self.tokenRegistry(needs: "push", named: "repository:app:pull")) { server in
            try await withClient { client in
                let repository = try RepositoryName("\(server.host)/app")
                let error = try await registryError { _ = try await client.tags(of: repository) }
                #expect(error?.kind == .unauthorized)
                #expect(!server.requests.contains { $0.target.contains("push") })
                client.expectPush(to: repository)
                #expect(try await client.tags(of: repository) == ["v1"])
            }
        }
    }

    @Test func `send a registry token as it is`() async throws {
        try await ScriptedServer.run(Self.tokenRegistry(needs: "Bearer given", named: "")) { server in
            var configuration = RegistryConfiguration.test()
            configuration.credentials = FixedCredentials([server.host: .registryToken("given")])
            let tags = try await withClient(configuration) {
                try await $0.tags(of: RepositoryName("\(server.host)/app"))
            }
            #expect(tags == ["v1"] && !server.requests.contains { $0.path == "/token" })
        }
    }

    @Test(arguments: [
        (403, Reply.json(200, #"{"tags":["other"]}"#), false, RegistryError.Kind.notFound),
        (401, .json(200, #"{"tags":["other"]}"#), true, .notFound),
        (403, .answer(404), true, .notFound),
        (403, .answer(404), false, .forbidden),
        (403, .json(200, #"{"tags":["v1"]}"#), true, .forbidden),
        (403, .answer(403), true, .forbidden),
        (401, .answer(401), true, .unauthorized),
    ])
    func `mean a missing tag only when the listing agrees`(
        status: Int, listing: Reply, isPushedTo: Bool, expected: RegistryError.Kind
    ) async throws {
        try await ScriptedServer.run({ request, _ in request.path.hasSuffix("/list") ? listing : .answer(status) }) {
            server in
            try await withClient { client in
                let repository = try RepositoryName("\(server.host)/app")
                if isPushedTo { client.expectPush(to: repository) }
                let head = try await registryError { _ = try await client.manifestDigest(.tag("v1"), of: repository) }
                let get = try await registryError { _ = try await client.manifest(.tag("v1"), of: repository) }
                #expect(head?.kind == expected && get?.kind == expected)
            }
        }
    }
}
