// Peers that are slow on purpose: who trickles an answer, and who takes none of it, though both give signs of life.
import HTTPMessages
import HTTPTypes
import LinkTesting
import Synchronization
import TestSupport
import Testing

@testable import Transport

@Suite(.tags(.io)) struct `Slow peers` {
    /// `/trickle` sends a byte now and then, `/late` nothing at all, the rest is quick.
    private static let service = FunctionService { request in
        switch request.path {
        case "/trickle":
            ServedResponse(
                HTTPResponse(status: .ok),
                body: .stream(length: nil) { body in
                    while true {
                        try await body.write([1])
                        try await Task.sleep(for: .milliseconds(10))
                    }
                })
        case "/late":
            await {
                try? await Task.sleep(for: .seconds(600))
                return ServedResponse(HTTPResponse(status: .ok))
            }()
        default: ServedResponse(HTTPResponse(status: .ok), body: .bytes([UInt8](repeating: 7, count: 1 << 20)))
        }
    }

    private static var limits: LinkLimits {
        var limits = LinkLimits.peers
        limits.bodyRateWindow = .milliseconds(100)
        return limits
    }

    @Test func `are let go by who has named a pace, and the connection goes on`() async throws {
        // A busy host is no slow peer: only what is late on purpose has little time.
        let pace = AnswerPace(headTimeMax: .seconds(60), bytesPerSecondMin: 10_000)
        let soon = AnswerPace(headTimeMax: .milliseconds(300), bytesPerSecondMin: 10_000)
        try await withPeersListener(Self.service) { listener in
            let connection = try await connect(to: listener, limits: Self.limits)
            let (_, body) = try await connection.exchange(get("/trickle"), pace: pace)
            await #expect(throws: TransportFailure.slow) { while try await body.next() != nil {} }
            await #expect(throws: TransportFailure.slow) { _ = try await connection.exchange(get("/late"), pace: soon) }
            let (_, quick) = try await connection.exchange(get("/quick"))
            #expect(try await quick.bytes(atMost: 1 << 20).count == 1 << 20)
        }
    }

    /// It pings all the time, and so do we: only what it takes of the body counts.
    @Test func `that take nothing of an answer lose it, whatever else they say`() async throws {
        var limits = LinkLimits.peers
        limits.sendStallTimeMax = .seconds(3)
        limits.silenceTimeMax = .milliseconds(4500)
        let endless = FunctionService { _ in
            ServedResponse(
                HTTPResponse(status: .ok),
                body: .stream(length: nil) { body in
                    while true { try await body.write([UInt8](repeating: 1, count: 1 << 16)) }
                })
        }
        try await withPeersListener(endless, limits: limits) { listener in
            let connection = try await connect(to: listener, limits: limits)
            let (_, body) = try await connection.exchange(get("/"))
            try await waitUntil("the answer or the connection is ended") {
                listener.refusals.counts[.slowness] != 0 || !connection.isUsable
            }
            #expect(connection.isUsable && listener.refusals.counts[.slowness] == 1)
            await #expect(throws: TransportFailure.self) { while try await body.next() != nil {} }
        }
    }
}

@Suite struct `What was refused` {
    @Test func `is counted always, and told to the log now and then`() {
        let log = HeardLines()
        let time = Mutex(ContinuousClock.now)
        let refusals = Refusals(at: "peers", logger: log.logger) { time.withLock { $0 } }
        for number in 0..<100 { refusals.note(.flood, of: "10.0.0.\(number)", "resetsMax") }
        refusals.note(.denied, of: "ann", "left the team")
        #expect(refusals.counts[.flood] == 100 && refusals.counts[.denied] == 1 && refusals.counts[.name] == 0)
        #expect(log.lines.count == Refusals.linesMax + 1)
        #expect(log.lines.last == ["kind": "denied", "listener": "peers", "peer": "ann", "reason": "left the team"])
        time.withLock { $0 += Refusals.interval }
        refusals.note(.flood, of: "10.0.0.1", "resetsMax")
        #expect(log.lines.last?["unsaid"] == "\(100 - Refusals.linesMax)")
    }
}
