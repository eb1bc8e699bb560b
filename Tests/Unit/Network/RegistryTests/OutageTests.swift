// A registry that is published to and is unavailable: who waits for it, how long, and what the user is told.
import Images
import Synchronization
import TestSupport
import Testing

@testable import Registry

/// Collects a client's warnings.
final class Warnings: Sendable {
    private let texts = Mutex<[String]>([])

    var all: [String] { texts.withLock { $0 } }

    func configuration(_ clock: JumpingClock) -> RegistryConfiguration {
        var configuration = RegistryConfiguration.test(clock)
        configuration.warn = { text in self.texts.withLock { $0.append(text) } }
        return configuration
    }
}

@Suite(.tags(.io)) struct `An unavailable registry` {
    private let clock = JumpingClock()
    private let warnings = Warnings()
    private static let listing = Reply.json(200, #"{"tags":[]}"#)

    /// The repository `up` always answers; `app` gives `reply` until the clock shows `end`.
    private func run(
        _ reply: Reply, until end: Duration = .seconds(100_000), timeout: Duration? = .seconds(120),
        hasAnswered: Bool = true,
        _ body: (RegistryClient, _ app: RepositoryName, _ up: RepositoryName) async throws -> Void
    ) async throws {
        try await ScriptedServer.run({ [clock] request, _ in
            request.path.hasPrefix("/v2/app/") && clock.now.offset < end ? reply : Self.listing
        }) { server in
            try await withClient(warnings.configuration(clock)) { client in
                let (app, up) = (try RepositoryName("\(server.host)/app"), try RepositoryName("\(server.host)/up"))
                if let timeout { client.waitOutOutages(of: app, upTo: timeout) { false } }
                if hasAnswered { _ = try await client.tags(of: up) }
                try await body(client, app, up)
            }
        }
    }

    @Test(arguments: [Reply.raw(""), .answer(502), .answer(503), .answer(504)])
    func `is waited for, with one warning and one notice`(reply: Reply) async throws {
        try await run(reply, until: .seconds(100)) { client, app, _ in _ = try await client.tags(of: app) }
        #expect(clock.now.offset < .seconds(105))
        try #require(warnings.all.count == 2)
        #expect(warnings.all[0].contains("is unavailable; retrying for up to 120 s (--publish-timeout)"))
        #expect(warnings.all[1].contains("is available again"))
    }

    @Test(arguments: [Reply.raw(""), .answer(503, ["Retry-After": "1000"])])
    func `has one timeout for all requests, until it answers`(reply: Reply) async throws {
        try await run(reply) { client, app, up in
            for _ in 0..<2 {
                let error = try await registryError { _ = try await client.tags(of: app) }
                #expect(error?.description.contains("Timed out after 120 s (--publish-timeout)") == true)
                #expect(clock.now.offset == .seconds(120) && warnings.all.count == 1)
            }
            _ = try await client.tags(of: up)
            _ = try await registryError { _ = try await client.tags(of: app) }
            #expect(clock.now.offset == .seconds(240))
        }
    }

    @Test func `for a moment is no news`() async throws {
        try await run(.raw(""), until: .seconds(1), timeout: .zero) { client, app, _ in
            _ = try await client.tags(of: app)
        }
        #expect(warnings.all.isEmpty)
    }

    @Test(arguments: [(502, false, true), (502, true, false), (500, true, true)])
    func `gets five attempts unless it is published to, has answered, and is down`(
        status: Int, isPublishedTo: Bool, hasAnswered: Bool
    ) async throws {
        try await run(.answer(status), timeout: isPublishedTo ? .seconds(120) : nil, hasAnswered: hasAnswered) {
            client, app, _ in
            let error = try await registryError { _ = try await client.tags(of: app) }
            #expect(error?.status == status)
        }
        #expect(clock.sleeps.count == 4 && warnings.all.isEmpty)
    }

    @Test(arguments: [false, true]) func `from the start is waited for only if it was used before`(wasUsed: Bool)
        async throws
    {
        let repository = try RepositoryName("127.0.0.1:\(ClosedPort.number)/app")
        try await withClient(warnings.configuration(clock)) { client in
            client.waitOutOutages(of: repository, upTo: .seconds(20)) { wasUsed }
            let error = try await registryError { _ = try await client.tags(of: repository) }
            #expect(error?.reason == "connection refused")
        }
        #expect(clock.now.offset == .seconds(wasUsed ? 20 : 0) && warnings.all.count == (wasUsed ? 1 : 0))
    }

    @Test func `for one request alone times out, although others succeed`() throws {
        let outages = Outages(warnings.configuration(clock))
        outages.register("r", timeout: .seconds(30)) { true }
        let error = Refusal(status: 504, body: []).error(Asked(what: "x", host: "r"))
        var failures = Outages.Failures()
        #expect(throws: RegistryError.self) {
            for _ in 0..<100 {
                clock.advance(by: try outages.delay(after: error, of: "r", sent: clock.now.offset, &failures) ?? .zero)
                outages.noteAnswer(of: "r")
            }
        }
        #expect(clock.now.offset == .seconds(30))
    }
}
