// The client beside servers that hang up, stay silent or talk nonsense: what became of a write is never guessed.
import TestSupport
import Testing

@testable import Etcd

@Suite(.tags(.io)) struct `A client` {
    private func client(_ endpoints: [String], _ change: (inout EtcdConfiguration) -> Void = { _ in }) throws
        -> EtcdClient
    {
        var configuration = EtcdConfiguration(endpoints: endpoints)
        configuration.timeouts.call = .seconds(60)
        configuration.timeouts.connect = .seconds(60)
        change(&configuration)
        return try EtcdClient(configuration)
    }

    private func error(_ client: EtcdClient, _ body: (EtcdClient) async throws -> Void) async throws -> EtcdError? {
        var found: EtcdError?
        do { try await body(client) } catch let error as EtcdError { found = error }
        try await client.shutdown()
        return found
    }

    private func putError(_ endpoints: [String], _ change: (inout EtcdConfiguration) -> Void = { _ in }) async throws
        -> EtcdError?
    {
        try await error(try client(endpoints, change)) { _ = try await $0.put([1], [2]) }
    }

    /// Nobody listens there.
    private static let nobody = "http://127.0.0.1:\(ClosedPort.number)"
    /// A header with the revision 5.
    private static let done: [UInt8] = [0x0A, 2, 0x18, 5]

    @Test func `knows that nothing was done where nobody listens`() async throws {
        let error = try await putError([Self.nobody])
        #expect(error?.kind == .unreachable && error?.outcome == .notApplied, "\(String(describing: error))")
        #expect(error?.reason.contains("Connection refused") == true, "\(String(describing: error))")
    }

    @Test func `goes on to the next endpoint with a write that nobody took`() async throws {
        try await StrangeServer.run(.answer(Self.done)) { server in
            let error = try await putError([Self.nobody, server.endpoint])
            #expect(error == nil)
            #expect(server.requests == [[0x0A, 1, 1, 0x12, 1, 2]])
        }
    }

    @Test func `goes on to the next endpoint when one takes no more calls`() async throws {
        try await StrangeServer.run(.sayGoodbye) { leaving in
            try await StrangeServer.run(.answer(Self.done)) { good in
                let error = try await putError([leaving.endpoint, good.endpoint])
                #expect(error == nil && good.requests.count == 1)
            }
        }
    }

    @Test func `knows that nothing was done by what is no etcd`() async throws {
        try await StrangeServer.run(.say("HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n")) { other in
            try await StrangeServer.run(.answer(Self.done)) { good in
                let error = try await putError([other.endpoint])
                #expect(error?.kind == .unreachable && error?.outcome == .notApplied, "\(String(describing: error))")
                #expect(error?.description.hasSuffix("the server does not support gRPC over HTTP/2") == true)
                #expect(try await putError([other.endpoint, good.endpoint]) == nil)
            }
        }
    }

    @Test func `does not know what became of a write when the connection ends, and sends it nowhere else`() async throws
    {
        try await StrangeServer.run(.hangUp) { bad in
            try await StrangeServer.run(.answer(Self.done)) { good in
                let error = try await putError([bad.endpoint, good.endpoint])
                #expect(error?.kind == .lost && error?.outcome == .unknown, "\(String(describing: error))")
                #expect(bad.requests.count == 1 && good.requests.isEmpty)
            }
        }
    }

    /// On an open connection a call is sent before its timeout starts, however slow the host is.
    private func timeOutWrite(_ client: EtcdClient) async throws {
        try await client.put([1], [2])
        _ = try await client.transact(Transaction(then: [.put(key: [1], value: [2])]), limit: .milliseconds(1))
    }

    @Test func `does not know what became of a write that nobody answers`() async throws {
        try await StrangeServer.run(.answerOnce(Self.done)) { server in
            let error = try await error(try client([server.endpoint]), timeOutWrite)
            #expect(error?.kind == .timedOut && error?.outcome == .unknown, "\(String(describing: error))")
        }
    }

    @Test func `begins anew with an endpoint that was silent`() async throws {
        try await StrangeServer.run(.answerOnce(Self.done)) { server in
            let error = try await error(try client([server.endpoint])) { client in
                await #expect(throws: EtcdError.self) { try await timeOutWrite(client) }
                _ = try await client.get(Get(.one([1])))
            }
            // The server takes one connection after the other.
            #expect(error == nil && server.requests.count == 3 && server.connectionCount == 2)
        }
    }

    @Test(arguments: [(Duration.zero, 3), (.seconds(3_600), 1)])
    func `uses a connection again, but none that was idle for long`(_ idle: Duration, _ count: Int) async throws {
        try await StrangeServer.run(.answer(Self.done)) { server in
            let error = try await error(try client([server.endpoint]) { $0.timeouts.idle = idle }) {
                for _ in 0..<3 { _ = try await $0.put([1], [2]) }
            }
            #expect(error == nil && server.requests.count == 3 && server.connectionCount == count)
        }
    }

    @Test func `does not know what became of a write that members did not agree on in time`() async throws {
        try await StrangeServer.run(.refuse(14, "etcdserver: request timed out")) { bad in
            try await StrangeServer.run(.answer(Self.done)) { good in
                let error = try await putError([bad.endpoint, good.endpoint])
                #expect(error?.kind == .noLeader && error?.outcome == .unknown, "\(String(describing: error))")
                #expect(good.requests.isEmpty)
            }
        }
    }

    @Test func `reads elsewhere what it did not hear here`() async throws {
        try await StrangeServer.run(.hangUp) { bad in
            try await StrangeServer.run(.answer(Self.done)) { good in
                let error = try await error(try client([bad.endpoint, good.endpoint])) { client in
                    let range = try await client.get(Get(.one([1])))
                    #expect(range.revision == 5 && range.pairs.isEmpty)
                    // The one that failed is no longer the first.
                    _ = try await client.get(Get(.one([1])))
                    #expect(bad.requests.count == 1 && good.requests.count == 2)
                }
                #expect(error == nil)
            }
        }
    }

    @Test(arguments: [[], [0x12, 0], [0x0A, 2, 0x18], [0x0A, 2, 0x1A, 0], Array("nonsense".utf8)] as [[UInt8]])
    func `takes nonsense for no answer`(_ message: [UInt8]) async throws {
        try await StrangeServer.run(.answer(message)) { server in
            let error = try await putError([server.endpoint])
            #expect(error?.kind == .unusable && error?.outcome == .unknown, "\(String(describing: error))")
        }
    }

    @Test func `takes no answer without end`() async throws {
        try await StrangeServer.run(.answer([UInt8](repeating: 0, count: 60_000))) { server in
            let error = try await putError([server.endpoint]) { $0.bounds.answerBytesMax = 50_000 }
            #expect(error?.kind == .unusable && error?.outcome == .unknown, "\(String(describing: error))")
            #expect(error?.reason == "the response exceeds 50000 bytes")
        }
    }

    @Test func `tells a refusal from a failure`() async throws {
        try await StrangeServer.run(.refuse(3, "etcdserver: key is not%20provided%")) { server in
            let error = try await putError([server.endpoint])
            #expect(error?.kind == .refused(code: 3) && error?.outcome == .notApplied)
            #expect(error?.description == "put at etcd \(server.endpoint): etcdserver: key is not provided%")
        }
    }

    @Test func `does not know what a server did that answers otherwise`() async throws {
        try await StrangeServer.run(.status("404")) { server in
            let error = try await putError([server.endpoint])
            #expect(error?.kind == .unusable && error?.outcome == .unknown)
            #expect(error?.reason == "unexpected HTTP status 404 instead of an etcd response")
        }
    }

    @Test func `lets go of a call at once when its task is cancelled`() async throws {
        try await StrangeServer.run(.keepQuiet) { server in
            let client = try client([server.endpoint])
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask {
                    await #expect(throws: CancellationError.self) { _ = try await client.put([1], [2]) }
                }
                try await waitUntil("the server has the request") { !server.requests.isEmpty }
                group.cancelAll()
            }
            try await client.shutdown()
        }
    }

    @Test(arguments: [
        "", "ftp://a", "http://", "127.0.0.1:2379", "http://a/b", "http://a@b", "http://a b", "https://ä", "http://:1",
        "http://a:", "http://a:x", "http://a:70000", "http://a:1:2",
    ])
    func `takes no endpoint that is none`(_ endpoint: String) {
        #expect(throws: EtcdSetupError.self) { try client([endpoint]) }
    }

    @Test func `finds host and port in an endpoint`() throws {
        let parts = try ["http://a:1", "https://b", "http://[::1]:2379", "http://[::1]"].map {
            let endpoint = try EtcdEndpoint($0, hasCertificates: false)
            return "\(endpoint.host) \(endpoint.port) \(endpoint.authority)"
        }
        #expect(parts == ["a 1 a:1", "b 443 b", "::1 2379 [::1]:2379", "::1 80 [::1]"])
    }

    @Test func `does not send its certificate's word over plain HTTP`() {
        #expect(throws: EtcdSetupError.self) {
            try client([Self.nobody]) { $0.tls = EtcdTLS(authorities: [], certificate: [], key: []) }
        }
        #expect(throws: EtcdSetupError.self) {
            try client(["https://127.0.0.1:1"]) { $0.tls = EtcdTLS(authorities: [1], certificate: [2], key: [3]) }
        }
        let tls = EtcdTLS(authorities: [1], certificate: [2], key: [77])
        #expect(!"\(tls)".contains("77") && !String(reflecting: tls).contains("77"))
    }
}
