// Locks of a synchronization server, over sockets.
import Digests
import HTTPMessages
import Synchronization
import TestSupport
import Testing

@testable import Locks

@Suite(.tags(.io)) struct `Locks of a server` {
    static let digest = StageDigest(of: ["stage"])

    /// A thousand times as fast as usual.
    static var quick: LeaseTimes {
        var times = LeaseTimes()
        times.firstPause = .milliseconds(2)
        times.longestPause = .milliseconds(10)
        times.renewal = .milliseconds(10)
        times.renewalAgain = .milliseconds(5)
        times.clientIDPause = .milliseconds(10)
        return times
    }

    static func locks(
        _ port: Int, _ tags: SharedTags = SharedTags(), _ news: HeardNews = HeardNews(), _ times: LeaseTimes = quick
    ) -> HTTPLocks {
        locks(LockServer("http://127.0.0.1:\(port)"), tags, news, times)
    }

    static func locks(
        _ server: LockServer, _ tags: SharedTags, _ news: HeardNews = HeardNews(), _ times: LeaseTimes = quick
    ) -> HTTPLocks {
        HTTPLocks(server, tags: tags, times: times, now: { 1_800_000_000_123 }, report: { news.hear($0) })
    }

    @Test func `exclude each other, and are told apart by stage`() async throws {
        let keeper = LockKeeper()
        try await SmallServer.run(keeper.answer) { port in
            let (tags, news) = (SharedTags(), HeardNews())
            let held = try await Self.locks(port, tags).take(project: "shop", digest: Self.digest)
            let other = try await Self.locks(port, tags).take(project: "shop", digest: StageDigest(of: ["other"]))
            async let second = Self.locks(port, tags, news).take(project: "shop", digest: Self.digest)
            try await news.waitForAny()
            #expect(news.all == [.detail("Waiting for locked \"shop.\(Self.digest.hex)\"")])
            await held.release()
            await other.release()
            try await second.release()
            #expect(keeper.state.withLock { $0.records.isEmpty })
            // Not how many were made: one whose answer came late is asked for again.
            #expect(tags.list.withLock { $0.count } == 1, "the second build found the id of the first")
        }
    }

    @Test func `are renewed while work goes on, and given back after it`() async throws {
        let keeper = LockKeeper()
        try await SmallServer.run(keeper.answer) { port in
            try await Self.locks(port).holding(project: "shop", digest: Self.digest) { held in
                try await keeper.waitFor(3, "renew-lease")
                #expect(await held.isHeld())
            }
            #expect(keeper.state.withLock { $0.records.isEmpty })
            // A renewal that was cancelled on its way may still arrive.
            try await Self.waitForRenewalsOfAnotherLock()
            let renewals = keeper.count("renew-lease")
            try await Self.waitForRenewalsOfAnotherLock()
            #expect(keeper.count("renew-lease") == renewals)
        }
    }

    private static func waitForRenewalsOfAnotherLock() async throws {
        let keeper = LockKeeper()
        try await SmallServer.run(keeper.answer) { port in
            try await locks(port).holding(project: "shop", digest: digest) { _ in
                try await keeper.waitFor(5, "renew-lease")
            }
        }
    }

    @Test func `are given back when the work fails or is stopped`() async throws {
        struct Broken: Error {}
        let keeper = LockKeeper()
        try await SmallServer.run(keeper.answer) { port in
            let locks = Self.locks(port)
            await #expect(throws: Broken.self) {
                try await locks.holding(project: "shop", digest: Self.digest) { _ in throw Broken() }
            }
            #expect(keeper.state.withLock { $0.records.isEmpty })
            let work = Task {
                try await locks.holding(project: "shop", digest: Self.digest) { _ in
                    try await ContinuousClock().sleep(for: .seconds(600))
                }
            }
            try await waitUntil("the lock is taken") { keeper.state.withLock { !$0.records.isEmpty } }
            work.cancel()
            await #expect(throws: CancellationError.self) { try await work.value }
            #expect(keeper.state.withLock { $0.records.isEmpty })
        }
    }

    @Test func `are given back when the work is stopped before the answer is there`() async throws {
        let keeper = LockKeeper()
        let work = Mutex<Task<Void, any Error>?>(nil)
        let answer = { @Sendable (request: ServedRequest, body: [UInt8]) in
            let answer = keeper.answer(request, body)
            if request.path.hasSuffix("/acquire") { work.withLock { $0?.cancel() } }
            return answer
        }
        try await SmallServer.run(answer) { port in
            let locks = Self.locks(port)
            let task = work.withLock {
                let task = Task {
                    try await locks.holding(project: "shop", digest: Self.digest) { _ in try Task.checkCancellation() }
                }
                $0 = task
                return task
            }
            await #expect(throws: CancellationError.self) { try await task.value }
            #expect(keeper.count("release") == 1)
            #expect(keeper.state.withLock { $0.records.isEmpty })
        }
    }

    @Test func `tell that they were lost`() async throws {
        let keeper = LockKeeper()
        try await SmallServer.run(keeper.answer) { port in
            let (tags, news) = (SharedTags(), HeardNews())
            // Neither believes anything for longer than it takes to ask.
            var times = Self.quick
            times.sure = .zero
            let forgotten = try await Self.locks(port, tags, news, times).take(project: "shop", digest: Self.digest)
            keeper.forget()
            #expect(await !forgotten.isHeld())
            #expect(news.all.contains { if case .detail(let text) = $0 { text.contains("was lost") } else { false } })
            await forgotten.release()

            let slow = try await Self.locks(port, tags).take(project: "shop", digest: Self.digest)
            keeper.state.withLock { $0.now += 11 }
            let next = try await Self.locks(port, tags).take(project: "shop", digest: Self.digest)
            let keeping = Task { await slow.keep() }
            await keeping.value
            #expect(await !slow.isHeld())
            await slow.release()
            #expect(await next.isHeld())
            await next.release()
        }
    }

    @Test func `wait for a server that is away, and not for ever`() async throws {
        let keeper = LockKeeper()
        let news = HeardNews()
        try await SmallServer.run(keeper.answer) { port in
            keeper.state.withLock { $0.status = 503 }
            async let held = Self.locks(port, SharedTags(["client-id-x-1"]), news).take(
                project: "a", digest: Self.digest)
            try await keeper.waitFor(3, "acquire")
            keeper.state.withLock { $0.status = nil }
            try await held.release()
            #expect(news.all.contains { if case .warning(let text) = $0 { text.contains("503") } else { false } })

            var times = Self.quick
            times.patience = .milliseconds(20)
            for status in [503, 404] {
                keeper.state.withLock { $0.status = status }
                let error = await #expect(throws: LockError.self) {
                    try await Self.locks(port, SharedTags(), HeardNews(), times).take(project: "a", digest: Self.digest)
                }
                let text = error?.description ?? ""
                #expect(text.contains("--synchronization") && text.contains("HTTP \(status)"), "\(text)")
            }
        }
    }

    /// One voter is down, and one has lost the others: it says of each lock that somebody has it.
    @Test func `of a mesh are had from any voter`() async throws {
        let keeper = LockKeeper()
        let waits = { @Sendable (_: ServedRequest, _: [UInt8]) -> SmallServer.Answer in
            (200, Array(#"{"lockHandle":{"uuid":"","lockName":""},"err":"should wait"}"#.utf8))
        }
        try await SmallServer.run(waits) { alone in
            try await SmallServer.run(keeper.answer) { port in
                let voters = [ClosedPort.number, alone, port].map { "http://127.0.0.1:\($0)" }
                let locks = Self.locks(LockServer(ofMesh: { voters }), SharedTags(["client-id-x-1"]))
                let held = try await locks.take(project: "shop", digest: Self.digest)
                #expect(await held.isHeld())
                await held.release()
                #expect(keeper.state.withLock { $0.records.isEmpty })
            }
        }
    }

    private static let inTrouble = Array(#"{"err":"should wait","trouble":"no leader"}"#.utf8)

    @Test func `of a mesh whose one server is in trouble for good are not waited for without end`() async throws {
        var times = Self.quick
        times.patience = .milliseconds(50)
        try await SmallServer.run({ _, _ in (200, Self.inTrouble) }) { port in
            let server = LockServer(ofMesh: { ["http://127.0.0.1:\(port)"] })
            let error = await #expect(throws: LockError.self) {
                try await Self.locks(server, SharedTags(["client-id-x-1"]), HeardNews(), times)
                    .take(project: "shop", digest: Self.digest)
            }
            let text = try #require(error?.description)
            #expect(text.contains("http://127.0.0.1:\(port): no leader") && text.contains("weft mesh status"))
        }
    }

    /// The voter that serves them needs a moment longer than the majority.
    @Test func `of a mesh are still asked for after a long wait for its ledger`() async throws {
        let keeper = LockKeeper()
        let asked = Mutex(0)
        var times = Self.quick
        let now = Mutex(ContinuousClock.now)
        times.now = { now.withLock { $0 } }
        let longWait = times.patience * 2
        try await SmallServer.run({ request, body in
            let count = asked.withLock { asked in
                asked += 1
                return asked
            }
            return count <= 2 ? (200, Self.inTrouble) : keeper.answer(request, body)
        }) { port in
            let locks = HTTPLocks(
                LockServer(ofMesh: { ["http://127.0.0.1:\(port)"] }), tags: SharedTags(["client-id-x-1"]), times: times,
                now: { 0 }, report: { _ in },
                readiness: { if asked.withLock({ $0 }) == 1 { now.withLock { $0 += longWait } } })
            await (try await locks.take(project: "shop", digest: Self.digest)).release()
        }
    }

    @Test func `of a mesh are looked for until somebody says that there are none`() async throws {
        struct Silence: Error {}
        let asked = Mutex(0)
        let server = LockServer(ofMesh: {
            let count = asked.withLock { asked in
                asked += 1
                return asked
            }
            guard count > 2 else { throw Silence() }
            throw LockError("no voter serves locks")
        })
        let error = await #expect(throws: LockError.self) {
            try await Self.locks(server, SharedTags(["client-id-x-1"])).take(project: "shop", digest: Self.digest)
        }
        #expect(error?.description == "no voter serves locks")
        #expect(asked.withLock { $0 } == 3)
    }

    @Test func `that can't be given back end no build`() async throws {
        let keeper = LockKeeper()
        try await SmallServer.run(keeper.answer) { port in
            let value = try await Self.locks(port).holding(project: "shop", digest: Self.digest) { _ in
                keeper.state.withLock { $0.status = 500 }
                return 1
            }
            #expect(value == 1)
        }
    }
}
