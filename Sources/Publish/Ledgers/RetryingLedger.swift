// Retries a ledger's requests during an outage, so that a build survives until the voters are back.
package import Digests
import Synchronization

/// These events tell the user that an outage of the ledger began or ended.
package enum LedgerNews: Hashable, Sendable {
    /// Publications wait from now on, for `limit` at most.
    case waits(reason: String, limit: Duration)
    /// Publications resume, after so long.
    case goesOn(after: Duration)
}

/// This wrapper retries transient errors, including a full ledger, since voters free space by themselves. The timeout
/// `limit` counts from the start of the outage and is shared by all callers, so the waits of a build's stages do not
/// add up.
package final class RetryingLedger<Time: Clock>: Ledger where Time.Duration == Duration {
    private let ledger: any Ledger
    private let limit: Duration
    private let clock: Time
    private let tell: @Sendable (LedgerNews) -> Void
    private let outage = Mutex<Outage?>(nil)

    private struct Outage {
        let start: Time.Instant
        /// If set, only a successful write ends the outage: a full ledger can still be read.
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
                // A mark is idempotent, so it can be retried.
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

    /// Returns the time since the outage began. The first caller reports it.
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
