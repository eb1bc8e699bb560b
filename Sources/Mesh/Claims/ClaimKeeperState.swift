// Defines the mutable state of a `ClaimKeeper`, and the state of one request for a claim.
import Gossip
import MeshProtocol

/// The state joins the keeper's two state machines with its open long polls and its unsent messages. It is used under
/// one lock, so its methods return continuations for the caller to resume outside that lock.
struct ClaimKeeperState: Sendable {
    /// A poll is a query that the home keeps open until it has a final answer or times out.
    struct Poll: Sendable {
        let number: UInt64
        var answers: [ClaimKey: ClaimAnswer] = [:]
        /// The poll timed out, or its caller is gone.
        var isOver = false
        var waiter: CheckedContinuation<Void, Never>?
    }

    var table: ClaimTable
    var held: HeldClaims
    var lastNumber: UInt64
    var homes = Homes.none
    var viewNumber: UInt64?
    var counts = ClaimKeeper.Counts()
    var polls: [Claimant: Poll] = [:]
    var lastPoll: UInt64 = 0
    var outbox: [HeldClaims.Effect] = []
    var now = Duration.zero

    mutating func newNumber() -> UInt64 {
        lastNumber += 1
        return lastNumber
    }

    mutating func hold(_ event: HeldClaims.Event) { outbox += held.step(event, at: now) }

    /// Applies the event to the table, and returns the polls that it has decided.
    mutating func tell(_ event: ClaimTable.Event) -> [CheckedContinuation<Void, Never>] {
        var woken: [CheckedContinuation<Void, Never>] = []
        for effect in table.step(event, at: now) {
            guard case .tell(let claimant, let key, let answer) = effect, answer.isFinal else { continue }
            polls[claimant]?.answers[key] = answer
            if let waiter = polls[claimant]?.waiter.take() { woken.append(waiter) }
        }
        return woken
    }

    // MARK: Polls

    /// Opens a poll for all claims of the query. An earlier poll of the same claimant ends.
    mutating func ask(_ query: ClaimQuery, _ claimant: Claimant) -> (number: UInt64, [CheckedContinuation<Void, Never>])
    {
        lastPoll += 1
        var woken = [polls[claimant]?.waiter.take()].compactMap(\.self)
        polls[claimant] = Poll(number: lastPoll)
        for want in query.wants { woken += tell(.asked(claimant, want)) }
        return (lastPoll, woken)
    }

    /// Whether the poll has an answer, timed out or was replaced.
    func isDecided(_ claimant: Claimant, _ number: UInt64) -> Bool {
        guard let poll = polls[claimant], poll.number == number else { return true }
        return poll.isOver || !poll.answers.isEmpty
    }

    mutating func takeAnswers(_ query: ClaimQuery, _ claimant: Claimant, _ number: UInt64) -> ClaimAnswers {
        var answers: [ClaimKey: ClaimAnswer] = [:]
        if let poll = polls[claimant], poll.number == number {
            answers = poll.answers
            polls[claimant] = nil
        }
        return ClaimAnswers(
            answers: query.wants.map { answers[$0.key] ?? table.answer(of: $0.key) },
            isAwaited: query.wants.contains { table.isAwaited($0.key, from: claimant) })
    }
}

/// This value tracks one request of this node for a claim, from its first query to its release.
struct PendingClaimRequest: Sendable {
    let number: UInt64
    var want: ClaimWant
    var wait: ClaimWait
    /// A home may have recorded the request, so it must be released.
    var isOpen = false
    var isHeld = false
    var isMade = false
    var isMoved = false
    private var isWaiting = false

    init(number: UInt64, want: ClaimWant, at now: Duration) {
        self.number = number
        self.want = want
        wait = ClaimWait(at: now)
    }

    /// Returns non-nil only the first time that the request has to wait. The inner value is the holder's node, if
    /// known.
    mutating func noteWaiting(_ event: ClaimWait.Event) -> String?? {
        guard case .answered(let answer) = event, !answer.isFinal, !isWaiting else { return nil }
        isWaiting = true
        return if case .held(let node, _) = answer { .some(node) } else { .some(nil) }
    }
}
