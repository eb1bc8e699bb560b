// Calls through a tunnel to a real listener.
import GRPC
import Synchronization
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(5))) struct `Calls over a tunnel` {
    struct Plain: Error {}

    /// Handlers that answer once and then wait until they are cancelled.
    final class Waiters: Sendable {
        let begun = Atomic(0)
        let cancelled = Atomic(0)

        @Sendable func handle(_ call: GRPCCall) async throws {
            while try await call.stream.receive() != nil {}
            begun.add(1, ordering: .relaxed)
            try await call.stream.send([1])
            do { try await Task.sleep(for: .seconds(3600)) } catch { cancelled.add(1, ordering: .relaxed) }
        }
    }

    @Test(arguments: [[], [[]], [[1, 2], [], [3]]] as [[[UInt8]]])
    func `carry messages both ways, and end well`(messages: [[UInt8]]) async throws {
        try await withTunnel(echo) { tunnel in
            let replies = try await tunnel.exchange(messages)
            #expect(replies == messages)
        }
    }

    @Test func `carry the largest message, and refuse a larger one`() async throws {
        try await withTunnel(echo) { tunnel in
            let message = Array(repeatElement(Array(UInt8.min...UInt8.max), count: 1 << 16).joined())
            let isSame = try await tunnel.exchange([message]) == [message]
            #expect(isSame)
            let status = await #expect(throws: GRPCStatus.self) { try await tunnel.exchange([message + [0]]) }
            #expect(status?.code == .resourceExhausted)
        }
    }

    @Test func `tell the method, and large metadata in its order`() async throws {
        let paths = (0..<2000).map { "\($0 * 7919 % 2000), " + String(repeating: "~", count: 128) }
        let metadata = GRPCMetadata(paths.map { ("followpaths", $0) })
        try await withTunnel { call in
            #expect(call.method == "/test.Test/Call")
            try await call.stream.send([call.metadata.values(of: "followpaths") == paths ? 1 : 0])
        } _: { tunnel in
            let replies = try await tunnel.exchange([], metadata: metadata)
            #expect(replies == [[1]])
        }
    }

    @Test(arguments: [("a\nb", 1, GRPCStatus.Code.invalidArgument), ("a", 1 << 20, .resourceExhausted)])
    func `refuse metadata that can't be sent`(text: String, count: Int, code: GRPCStatus.Code) async throws {
        let metadata = GRPCMetadata([("name", String(repeating: text, count: count))])
        try await withTunnel(echo) { tunnel in
            let status = await #expect(throws: GRPCStatus.self) { try await tunnel.exchange([], metadata: metadata) }
            #expect(status?.code == code)
        }
    }

    @Test func `end with the handler's error`() async throws {
        let missing = GRPCStatus(.notFound, " 100% ünknown\nfile ")
        try await withTunnel { call in
            switch try await call.stream.receive() {
            case [0]: throw missing
            case [1]: throw CancellationError()
            default: throw Plain()
            }
        } _: { tunnel in
            await #expect(throws: missing) { try await tunnel.exchange([[0]]) }
            await #expect(throws: GRPCStatus(.cancelled, "the call was cancelled")) { try await tunnel.exchange([[1]]) }
            await #expect(throws: GRPCStatus(.unknown, "Plain()")) { try await tunnel.exchange([[2]]) }
        }
    }

    @Test func `give a sender the status of a server that stopped reading`() async throws {
        let denied = GRPCStatus(.permissionDenied, "no")
        let messages = Array(repeating: [UInt8](repeating: 0, count: 1 << 20), count: 64)
        try await withTunnel { _ in
            throw denied
        } _: { tunnel in
            await #expect(throws: denied) { try await tunnel.exchange(messages) }
        }
    }

    @Test func `cancel their handlers when they are all given up at once`() async throws {
        let (waiters, count) = (Waiters(), 1500)
        try await withTunnel(waiters.handle) { tunnel in
            try await withThrowingTaskGroup(of: Void.self) { group in
                for _ in 0..<count { group.addTask { _ = try? await tunnel.exchange([]) } }
                try await waitUntil("all have begun") { waiters.begun.load(ordering: .relaxed) == count }
                group.cancelAll()
            }
            try await waitUntil("all are cancelled") { waiters.cancelled.load(ordering: .relaxed) == count }
            let reply = try await tunnel.call("/test.Test/Call", metadata: GRPCMetadata()) { stream in
                stream.finishSending()
                return try await stream.receive()
            }
            #expect(reply == [1])
        }
    }

    @Test func `fail on both sides when the connection is lost`() async throws {
        let waiters = Waiters()
        try await withSocket(waiters.handle) { socket in
            try await GRPCTunnel.run(over: socket) { tunnel in
                let running = await #expect(throws: GRPCStatus.self) {
                    try await tunnel.call("/test.Test/Call", metadata: GRPCMetadata()) { stream in
                        stream.finishSending()
                        _ = try await stream.receive()
                        socket.close()
                        _ = try await stream.receive()
                    }
                }
                await tunnel.ended()
                let later = await #expect(throws: GRPCStatus.self) { try await tunnel.exchange([[1]]) }
                #expect([running?.code, later?.code] == [.unavailable, .unavailable])
            }
            try await waitUntil("the handler is cancelled") { waiters.cancelled.load(ordering: .relaxed) == 1 }
        }
    }

    @Test func `don't begin when the peer has gone before`() async throws {
        try await withSocket(echo) { socket in
            socket.close()
            // The server's SETTINGS may have arrived before the close, and would complete the handshake.
            while try await socket.receive() != nil {}
            let status = await #expect(throws: GRPCStatus.self) { try await GRPCTunnel.run(over: socket) { _ in } }
            #expect(status?.code == .unavailable)
        }
    }

    @Test func `are not waited for by a cancelled task`() async throws {
        try await withTunnel(echo) { tunnel in
            await withTaskGroup(of: Void.self) { group in
                for _ in 0..<2 { group.addTask { await tunnel.ended() } }
                group.cancelAll()
            }
            let replies = try await tunnel.exchange([[7]])
            #expect(replies == [[7]])
        }
    }

    @Test func `go from a server back to its client inside a session`() async throws {
        let message = [UInt8](repeating: 9, count: 100_000)
        try await withSocket(echo) { inner in
            try await withTunnel { call in
                let replies = try await GRPCTunnel.run(over: call.stream) { try await $0.exchange([message]) }
                throw GRPCStatus(.aborted, "echoed: \(replies == [message])")
            } _: { outer in
                await #expect(throws: GRPCStatus(.aborted, "echoed: true")) {
                    try await outer.call("/test.Test/Session", metadata: GRPCMetadata()) { session in
                        try await withThrowingTaskGroup(of: Void.self) { group in
                            group.addTask {
                                while let bytes = try await inner.receive() { try await session.send(bytes) }
                            }
                            while let bytes = try await session.receive() { try? await inner.send(bytes) }
                        }
                    }
                }
            }
        }
    }
}
