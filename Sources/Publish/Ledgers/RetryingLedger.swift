// A ledger whose users wait while it can't be asked: voters come back, and what was built is not lost meanwhile.
package import Digests
import Synchronization

package enum LedgerNews: Hashable, Sendable {
    /// Publications wait from now on, for `limit` at most.
    case waits(reason: String, limit: Duration)
    /// They go on, after so long.
    case goesOn(after: Duration)
}

/// One that is full is waited for, too: voters make room. Waiting is over when the ledger answers, or when it did not for
/// `limit`, whoever began to wait when: builds don't add up the patience of their stages.
package final class RetryingLedger<Time: Clock>: Ledger where Time.Duration == Duration {
    private let ledger: any Ledger
    private let limit: Duration
    private let clock: Time
    private let tell: @Sendable (LedgerNews) -> Void
    private let outage = Mutex<Outage?>(nil)

    private struct Outage {
        let start: Time.Instant
        /// Then only a write ends it: a ledger that takes nothing may well be read.
        var refusesWrites = false
    }

    /// Between two tries; each further pause is twice as long.
    private static var pauseMin: Duration { .milliseconds(200) }
    private static var pauseMax: Duration { .seconds(3) }

    package init(
        _ ledger: any Ledger, limit: Duration, clock: Time, tell: @escaping @Sendable (LedgerNews) -> Void
    ) {
        self.ledger = ledger
        self.limit = limit
        self.clock = clock
        self.tell = tell
    }

    package func epoch() async throws -> String? { try await patiently { try await self.ledger.epoch() } }

    package func succeeds(_ epoch: String) async throws -> Bool {
        try await patiently { try await self.ledger.succeeds(epoch) }
    }

    package func requireReady() async throws {
        try await patiently(isWrite: true) { try await self.ledger.requireReady() }
    }

    package func publications(of digest: StageDigest) async throws -> PublicationList {
        try await patiently { try await self.ledger.publications(of: digest) }
    }

    package func propose(_ publication: Publication, on version: PublicationList.Version) async throws -> Proposed {
        try await patiently(isWrite: true) { try await self.ledger.propose(publication, on: version) }
    }

    @discardableResult
    package func mark(_ publication: Publication, as state: Publication.State) async throws -> Publication.State {
        try await patiently(isWrite: true) {
            do {
                return try await self.ledger.mark(publication, as: state)
            } catch LedgerError.outcomeUnknown(_, let reason) {
                // Done twice it is done once.
                throw LedgerError.unavailable(reason)
            }
        }
    }

    private func patiently<Value: Sendable>(isWrite: Bool = false, _ ask: @Sendable () async throws -> Value)
        async throws -> Value
    {
        var pause = Self.pauseMin
        var isOutOfPatience = false
        // A writer that is stopped, or hears something else, leaves nobody who would end the outage.
        defer { if isWrite, !isOutOfPatience { outage.withLock { $0?.refusesWrites = false } } }
        while true {
            do {
                let value = try await ask()
                let ended = outage.withLock { isWrite || $0?.refusesWrites == false ? $0.take() : nil }
                if let ended { tell(.goesOn(after: ended.start.duration(to: clock.now))) }
                return value
            } catch let error as LedgerError {
                guard let reason = error.passingReason else { throw error }
                let left = limit - waited(reason, isWrite: isWrite)
                guard left > .zero else {
                    isOutOfPatience = true
                    throw LedgerError.unavailable(
                        "\(reason). Timed out after \(limit.components.seconds) s (--publish-timeout); built stages "
                            + "are cached, and the next build publishes them")
                }
                try await clock.sleep(for: min(pause, left))
                pause = min(pause * 2, Self.pauseMax)
            }
        }
    }

    /// Since the outage began; the first who meets it says so.
    private func waited(_ reason: String, isWrite: Bool) -> Duration {
        let now = clock.now
        let start = outage.withLock { outage in
            let start = outage?.start
            outage = Outage(start: start ?? now, refusesWrites: isWrite || outage?.refusesWrites == true)
            return start
        }
        if start == nil { tell(.waits(reason: reason, limit: limit)) }
        return (start ?? now).duration(to: now)
    }
}
