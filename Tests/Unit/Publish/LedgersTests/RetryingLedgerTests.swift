// Who publishes waits for a ledger that takes nothing for a while, and not for ever.
import Digests
import Ledgers
import MeshSimulation
import Synchronization
import Testing

@Suite struct `A patient ledger` {
    /// How a proposal ends when the ledger has room again after so many writes; what was said meanwhile.
    /// - Parameter reads: of another stage, one in a second.
    private static func publish(fullFor count: Int, reads: Int = 0) throws -> (end: String, news: [LedgerNews]) {
        try Simulation.run(seed: 1) { clock in
            let news = Mutex<[LedgerNews]>([])
            let ledger = RetryingLedger(FullLedger(for: count), limit: .seconds(60), clock: clock) { said in
                news.withLock { $0.append(said) }
            }
            async let _: Void = {
                for _ in 0..<reads {
                    try await clock.sleep(for: .seconds(1))
                    _ = try await ledger.publications(of: Samples.digest("b"))
                }
            }()
            let end: String
            do {
                let proposed = try await ledger.propose(Samples.publication("a"), on: .init(0))
                end = "\(proposed)"
            } catch { end = "\(error)" }
            return (end, news.withLock { $0 })
        }
    }

    /// Voters make room within a minute.
    @Test func `waits for one that is full`() throws {
        let (end, news) = try Self.publish(fullFor: 2)
        #expect(end == "won")
        #expect(news.count == 2 && news.last == .goesOn(after: .milliseconds(600)))
    }

    @Test func `says what to do about one that stays full`() throws {
        let (end, _) = try Self.publish(fullFor: .max)
        #expect(end.contains("`ledger.quota`") && end.contains("--publish-timeout"), "\(end)")
    }

    @Test func `does not wait anew because one that is full was read`() throws {
        let (end, news) = try Self.publish(fullFor: .max, reads: 1_000)
        #expect(end.contains("--publish-timeout"), "\(end)")
        #expect(news.count == 1)
    }

    @Test func `is ended by a read when no writer waits any more`() throws {
        let news = try Simulation.run(seed: 1) { clock in
            let news = Mutex<[LedgerNews]>([])
            let ledger = RetryingLedger(FullLedger(for: .max), limit: .seconds(60), clock: clock) { said in
                news.withLock { $0.append(said) }
            }
            await withTaskGroup(of: Void.self) { group in
                group.addTask { _ = try? await ledger.propose(Samples.publication("a"), on: .init(0)) }
                try? await clock.sleep(for: .seconds(10))
                group.cancelAll()
            }
            _ = try? await ledger.publications(of: Samples.digest("b"))
            return news.withLock { $0 }
        }
        #expect(news.last == .goesOn(after: .seconds(10)))
    }
}

private final class FullLedger: Ledger {
    private let left: Mutex<Int>

    /// It has room after so many writes.
    init(for count: Int) { left = Mutex(count) }

    private func requireRoom() throws {
        let isFull = left.withLock { left in
            left -= 1
            return left >= 0
        }
        if isFull { throw LedgerError.full }
    }

    func publications(of digest: StageDigest) async throws -> PublicationList {
        PublicationList([], version: .init(0))
    }
    func propose(_ publication: Publication, on version: PublicationList.Version) async throws -> Proposed {
        try requireRoom()
        return .won
    }
    func mark(_ publication: Publication, as state: Publication.State) async throws -> Publication.State {
        try requireRoom()
        return state
    }
}
