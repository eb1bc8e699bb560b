// Histories of ledgers, right and wrong ones: the checker has to tell them apart.
import Digests
import LedgerTesting
import Ledgers
import MeshSimulation
import Synchronization
import TestSupport
import Testing

@Suite struct `Histories of a ledger` {
    private static let none: LedgerCall.List = []
    private static let (one, other) = (entry("one"), entry("other"))

    private static func entry(_ nonce: String, _ state: Publication.State = .won) -> LedgerCall.Entry {
        .init(Samples.publication("a", nonce: nonce, state: state))
    }

    private static func call(_ what: LedgerCall.What, _ begin: Int64, _ end: Int64?) -> LedgerCall {
        LedgerCall(Samples.digest("a"), what, begin: begin, end: end)
    }

    private static func isRight(_ calls: [LedgerCall]) -> Bool { LedgerHistory.troubles(calls).isEmpty }

    @Test func `are right when one order explains them`() {
        #expect(Self.isRight([]))
        // Two at once; the loser hears of the winner, and a reader beside them of either.
        let both = [
            Self.call(.propose(Self.one, on: [], .won), 0, 10),
            Self.call(.propose(Self.other, on: [], .lost([Self.one])), 1, 9),
            Self.call(.read(Self.none), 2, 8),
        ]
        #expect(Self.isRight(both))
        #expect(Self.isRight(both + [Self.call(.mark(nonce: "one", as: .tagged, .tagged), 11, 12)]))
        #expect(Self.isRight(both + [Self.call(.read([Self.one]), 3, 8)]))
    }

    /// It may happen at once, long after, or never; but then for good.
    @Test func `may have calls of which nobody knows what became`() {
        let unknown = Self.call(.propose(Self.one, on: [], nil), 0, nil)
        let (before, after) = (Self.call(.read(Self.none), 5, 6), Self.call(.read([Self.one]), 7, 8))
        #expect(Self.isRight([unknown, before, after]))
        #expect(Self.isRight([unknown, before]))
        #expect(!Self.isRight([unknown, after, Self.call(.read(Self.none), 9, 10)]))
        #expect(!Self.isRight([after, Self.call(unknown.what, 9, nil)]))
    }

    @Test func `show a write that was lost`() {
        let won = Self.call(.propose(Self.one, on: [], .won), 0, 1)
        #expect(!Self.isRight([won, Self.call(.propose(Self.other, on: [], .won), 2, 3)]))
        let marked = Self.call(.mark(nonce: "one", as: .rejected, .rejected), 2, 3)
        #expect(!Self.isRight([won, marked, Self.call(.read([Self.one]), 4, 5)]))
    }

    @Test func `show two winners`() {
        let calls = [
            Self.call(.propose(Self.one, on: [], .won), 0, 5), Self.call(.propose(Self.other, on: [], .won), 1, 6),
        ]
        #expect(!Self.isRight(calls))
        // Not even where both are seen afterwards.
        #expect(!Self.isRight(calls + [Self.call(.read([Self.one, Self.other]), 7, 8)]))
    }

    @Test func `show a reading that is older than a write before it`() {
        let won = Self.call(.propose(Self.one, on: [], .won), 0, 1)
        #expect(!Self.isRight([won, Self.call(.read(Self.none), 2, 3)]))
        #expect(Self.isRight([won, Self.call(.read(Self.none), 1, 3)]))
    }

    @Test func `show a publication of which it was said that nothing was recorded`() {
        #expect(!Self.isRight([Self.call(.read([Self.one]), 0, 1)]))
    }

    /// - Parameter breaking: what stands between the proposers and a ledger that is late and silent.
    private static func troubles(
        _ seed: UInt64, breaking: @escaping @Sendable (SimulatedLedger) -> any Ledger = { $0 }
    ) throws -> [String] {
        try Simulation.run(seed: seed) { clock in
            let ledger = SimulatedLedger(random: SeededGenerator(seed: seed), clock: clock, faults: .many)
            let calls = Mutex<[LedgerCall]>([])
            let ticks = Ticks()
            let ledgers = (0..<4).map { _ in
                RecordingLedger(breaking(ledger), now: { ticks.next() }) { call in calls.withLock { $0.append(call) } }
            }
            // Of a broken one they may never get enough.
            try? await Proposers(digests: 2, rounds: 4, count: ledgers.count).run(.init(), clock: clock) { ledgers[$0] }
            return LedgerHistory.troubles(calls.withLock { $0 })
        }
    }

    @Test func `of the simulated ledger are right, whatever becomes of its calls`() throws {
        for seed in Seeds.first(30) { #expect(try Self.troubles(seed) == []) }
    }

    @Test func `of one that answers from an old copy are wrong`() {
        #expect((UInt64(0)..<5).contains { seed in (try? Self.troubles(seed) { Stale(ledger: $0) })?.isEmpty == false })
    }
}

/// A clock that is never asked twice at the same time.
private final class Ticks: Sendable {
    private let count = Mutex<Int64>(0)

    func next() -> Int64 {
        count.withLock { count in
            count += 1
            return count
        }
    }
}

/// Each reading gives what the one before it found.
private final class Stale: Ledger {
    private let ledger: SimulatedLedger
    private let found = Mutex<[StageDigest: PublicationList]>([:])

    init(ledger: SimulatedLedger) { self.ledger = ledger }

    func publications(of digest: StageDigest) async throws -> PublicationList {
        let list = try await ledger.publications(of: digest)
        return found.withLock { $0.updateValue(list, forKey: digest) } ?? list
    }
    func propose(_ publication: Publication, on version: PublicationList.Version) async throws -> Proposed {
        try await ledger.propose(publication, on: version)
    }
    func mark(_ publication: Publication, as state: Publication.State) async throws -> Publication.State {
        try await ledger.mark(publication, as: state)
    }
}
