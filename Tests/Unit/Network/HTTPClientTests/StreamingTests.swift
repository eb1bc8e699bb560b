// Large bodies in both directions: back-pressure, cancellation and failing sources.
import Foundation
import HTTPClient
import HTTPTypes
import Synchronization
import TestSupport
import Testing

@Suite(.tags(.io), .timeLimit(.minutes(5))) struct `Streamed HTTP bodies` {
    private static let block = [UInt8](repeating: 7, count: 256 << 10)

    @Test(arguments: [false, true])
    func `arrive whole and in order`(overTLS: Bool) async throws {
        let piece: @Sendable (Int64) -> [UInt8] = { [UInt8](repeating: UInt8($0 / 100_003), count: 100_003) }
        var sent = request(.put, (overTLS ? servers.tls : servers.plain) + "/echo")
        sent.content = .stream(count: 200 * 100_003) { piece($0) }
        let received = try await makePool().send(sent).body.collect(bytesMax: 32 << 20) ?? []
        var expected = Data()
        for index in Int64(0)..<200 { expected += Data(piece(index * 100_003)) }
        let isSame = Data(received) == expected
        #expect(isSame)
    }

    @Test(.tags(.slow), arguments: [false, true])
    func `are not downloaded ahead of their reader, whose delay is no timeout`(overTLS: Bool) async throws {
        let (pool, name) = (makePool(), UUID().uuidString)
        var flood = request(.get, (overTLS ? servers.tls : servers.plain) + "/flood/" + name)
        flood.idleTimeout = .seconds(5)
        let body = try await pool.send(flood).body
        let sentMebibytes = try #require(Int(try await event(name)))
        #expect(sentMebibytes < 64, "only the kernel's buffers should be full")
        var silent = request(.get, servers.plain + "/hold")
        silent.idleTimeout = flood.idleTimeout
        #expect(try await pool.failure(silent) == .readTimeout)
        var count = 0
        while let piece = try await body.next() { count += piece.count }
        #expect(count == 128 << 20)
    }

    /// Pauses and resumes often, and many of the transfers end during a pause.
    @Test(.tags(.slow), arguments: [false, true])
    func `arrive whole at readers that are slower than the server`(overTLS: Bool) async throws {
        let pool = makePool()
        try await withThrowingTaskGroup(of: Void.self) { group in
            for size in stride(from: 500_000, to: 3_000_000, by: 100_003) {
                group.addTask {
                    let url = (overTLS ? servers.tls : servers.plain) + "/echo"
                    let body = try await pool.send(request(.put, url, body: String(repeating: "x", count: size))).body
                    var count = 0
                    while let piece = try await body.next() {
                        count += piece.count
                        _ = try await pool.text(servers.plain + "/port")
                    }
                    #expect(count == size)
                }
            }
            try await group.waitForAll()
        }
    }

    @Test func `are not read from their source ahead of the server`() async throws {
        let furthest = Mutex<Int64>(0)
        var sent = request(.put, servers.plain + "/stall")
        sent.idleTimeout = .milliseconds(500)
        sent.content = .stream(count: 1 << 30) { offset in
            furthest.withLock { $0 = offset }
            return Self.block
        }
        #expect(try await makePool().failure(sent) == .writeTimeout)
        #expect(furthest.withLock { $0 } < 64 << 20)
    }

    @Test func `fail with the error of their source`() async throws {
        struct Unreadable: Error {}
        var sent = request(.put, servers.plain + "/echo")
        sent.content = .stream(count: 1 << 30) { offset in
            guard offset < 1 << 20 else { throw Unreadable() }
            return Self.block
        }
        await #expect(throws: Unreadable.self) { try await makePool().send(sent) }
    }

    @Test(arguments: [200, 401])
    func `stop at an early response, and their connection is not reused`(status: Int) async throws {
        let pool = makePool()
        var sent = request(.put, servers.plain + "/early/\(status)")
        sent.content = .stream(count: 1 << 30) { offset in
            if offset > 0 { try await Task.sleep(for: .seconds(600)) }
            return Self.block
        }
        #expect(try await pool.text(sent) == "early")
        #expect(try await event("\(status)") == "closed")
        #expect(try await pool.text(request(.post, servers.plain + "/echo", body: "next")) == "next")
    }

    @Test(arguments: ["", "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nab"])
    func `close their connection when the task is cancelled`(sentSoFar: String) async throws {
        let (pool, name) = (makePool(), UUID().uuidString)
        let task = Task { try await pool.text(request(.post, servers.plain + "/hold/" + name, body: sentSoFar)) }
        #expect(try await event(name) == "held")
        task.cancel()
        await #expect(throws: CancellationError.self) { try await task.value }
        #expect(try await event(name) == "closed")
        await pool.shutdown()
    }

    @Test func `close their connection when the response is dropped`() async throws {
        let (pool, name) = (makePool(), UUID().uuidString)
        var sent = request(.post, servers.plain + "/hold/" + name, body: "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n")
        sent.idleTimeout = .seconds(600)
        #expect(try await pool.send(sent).status == 200)
        #expect(try await event(name) == "held")
        #expect(try await event(name) == "closed")
        await pool.shutdown()
    }
}
