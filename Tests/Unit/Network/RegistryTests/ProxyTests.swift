// How the registry client speaks with proxies.
import HTTPClient
import Images
import TestSupport
import Testing

@testable import Registry

@Suite(.tags(.io)) struct `Proxies` {
    @Test func `that can't be used are an error at once`() async throws {
        let clock = JumpingClock()
        try await ScriptedServer.run({ _, _ in .answer(200) }) { server in
            var configuration = RegistryConfiguration.test(clock)
            configuration.proxies = ProxySettings(["HTTPS_PROXY": "ftp://\(server.host)"])
            try await withClient(configuration) { client in
                let error = try await registryError { try await client.ping(server.proxiedHost) }
                #expect(error?.kind == .unusable)
                #expect(error?.reason == "the proxy in HTTPS_PROXY is invalid")
                #expect(clock.sleeps.isEmpty)
            }
        }
    }

    /// No tunnel for TLS there, so that the registry is asked by plain HTTP.
    @Test func `get whole addresses for plain HTTP, and their password`() async throws {
        try await ScriptedServer.run({ request, _ in
            request.method == "CONNECT" ? .answer(403) : .json(200, #"{"tags":["v1"]}"#)
        }) { proxy in
            var configuration = RegistryConfiguration.test()
            configuration.allowsPlainHTTP = true
            let address = "http://me:secret@\(proxy.host)"
            configuration.proxies = ProxySettings(["HTTP_PROXY": address, "HTTPS_PROXY": address])
            try await withClient(configuration) { client in
                let tags = try await client.tags(of: RepositoryName("\(proxy.proxiedHost)/app"))
                #expect(tags == ["v1"])
            }
            #expect(
                proxy.requests.map { "\($0.method) \($0.path)" } == [
                    "CONNECT \(proxy.proxiedHost)", "GET http://\(proxy.proxiedHost)/v2/",
                    "GET http://\(proxy.proxiedHost)/v2/app/tags/list",
                ])
            let authorization = BasicHeader.value(user: "me", password: "secret")
            #expect(proxy.requests.allSatisfy { $0.headers["proxy-authorization"] == authorization })
            #expect(proxy.requests.last?.headers["host"] == proxy.proxiedHost)
        }
    }
}
