// The listing that a build requests early answers only its first query.
import HTTPMessages
import HTTPTypes
import Images
import Logging
import Registry
import Synchronization
import TestSupport
import Testing
import Transport

@testable import Publishing

@Suite(.tags(.io)) struct `An early listing` {
    private final class OneTagRegistry: HTTPService {
        let tag = Mutex("old")

        func answer(_ request: ServedRequest) async -> ServedResponse {
            let name = tag.withLock { $0 }
            return ServedResponse(
                HTTPResponse(status: .ok, headerFields: [.contentType: "application/json"]),
                body: .bytes(Array(#"{"name":"app","tags":["\#(name)"]}"#.utf8)))
        }
    }

    @Test func `is used once, and the next query lists again`() async throws {
        let registry = OneTagRegistry()
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let listener = try await Listener.bind(
            address: "127.0.0.1", port: 0, tls: nil, service: registry, limits: .registry, logger: logger)
        async let _: Void = listener.run()
        let repository = try RepositoryName("127.0.0.1:\(listener.port)/app")
        let client = RegistryClient(RegistryConfiguration(now: { 0 }, jitter: { 0 }, logger: logger))
        let early = EarlyListing(client: client, repository: repository)
        await early.request()
        registry.tag.withLock { $0 = "new" }
        let lister = TagLister(client: client, repository: repository, early: early)
        var listings: [[String]] = []
        do { for _ in 0..<2 { listings.append(try await lister.all()) } } catch { Issue.record(error) }
        try await client.shutdown()
        #expect(listings == [["old"], ["new"]])
    }
}
