// Decides what a request for a claim does after each answer of its home.
package import MeshProtocol

/// This pure state machine leads one request to a claim or to another build's result. It waits while the home reports a
/// live holder, but every other wait is bounded: after a timeout the step is built without a claim.
package struct ClaimWait: Sendable {
    package enum Event: Hashable, Sendable {
        case begin
        case answered(ClaimAnswer)
        /// The home was unreachable or did not answer. `isFinal`: it does not support claims, so a retry is useless.
        case unanswered(isFinal: Bool)
        /// Nothing listens at the home's address: the node was killed, and membership has yet to notice.
        case absent
        case waited
        /// The result of `take` is missing or does not fit. A result that fits ends the request without an event.
        case missed
    }

    package enum Action: Hashable, Sendable {
        /// Ask the home; it may take so long to answer.
        case ask(wait: Duration)
        case pause(Duration)
        /// Get the result that a node may have.
        case take(from: String)
        /// Build the step. `isGranted`: a home granted the claim.
        case build(isGranted: Bool)
    }

    /// The longest time of a long poll.
    package static let waitMax = Duration.seconds(3)
    /// The pause before a retry.
    package static let pause = Duration.milliseconds(300)
    /// The timeout for a home that does not answer.
    package static let quietMax = Duration.seconds(3)
    /// The same timeout when another node is known to build the step.
    package static let quietWhileHeldMax = Duration.seconds(10)
    /// An absent home is tried so many times, since it may be restarting.
    package static let absencesMax = 2
    /// The timeout for a home that keeps answering `settling`.
    package static let settlingMax = Duration.seconds(15)
    /// After so many results that did not fit, the step is built without a claim.
    package static let misfitsMax = 3

    private enum Next: Sendable {
        case ask
        case build(isGranted: Bool)
    }

    private var heardAt: Duration
    private var settlingSince: Duration?
    /// The node that was last named as the holder, until it is asked for the result.
    private var holder: String?
    private var misfits = 0
    private var absences = 0
    /// What to do when a result is missing or does not fit.
    private var next = Next.ask

    /// Whether results that a home knows of are of no use.
    package private(set) var refusesResults = false
    /// Whether the request waited for another holder.
    package private(set) var hasWaited = false

    package init(at now: Duration) { heardAt = now }

    package mutating func step(_ event: Event, at now: Duration) -> Action {
        switch event {
        case .begin: return .ask(wait: .zero)
        case .waited: return .ask(wait: isPatient ? Self.waitMax : .zero)
        case .answered(let answer): return hear(answer, at: now)
        case .unanswered(isFinal: true): return build(isGranted: false)
        case .unanswered(isFinal: false): return quiet(at: now)
        case .absent: return miss(home: now)
        case .missed: return miss()
        }
    }

    private var isPatient: Bool { holder != nil || settlingSince != nil }

    private mutating func hear(_ answer: ClaimAnswer, at now: Duration) -> Action {
        if answer != .settling { settlingSince = nil }
        absences = 0
        switch answer {
        case .notHome: return quiet(at: now)
        case .full: return build(isGranted: false)
        case .granted: return build(isGranted: true)
        case .held(let node, _):
            heardAt = now
            holder = node
            hasWaited = true
            return .ask(wait: Self.waitMax)
        case .settling:
            heardAt = now
            let since = settlingSince ?? now
            settlingSince = since
            return now - since < Self.settlingMax ? .ask(wait: Self.waitMax) : build(isGranted: false)
        case .made(let node):
            heardAt = now
            holder = nil
            next = .ask
            return .take(from: node)
        }
    }

    private mutating func quiet(at now: Duration) -> Action {
        let max = holder == nil ? Self.quietMax : Self.quietWhileHeldMax
        return now - heardAt < max ? .pause(Self.pause) : build(isGranted: false)
    }

    /// A known holder registers with the next home, which membership finds within seconds.
    private mutating func miss(home now: Duration) -> Action {
        absences += 1
        return holder == nil && absences >= Self.absencesMax ? build(isGranted: false) : quiet(at: now)
    }

    /// Asks the last known holder for its result first: it may have finished without the home's knowledge.
    private mutating func build(isGranted: Bool) -> Action {
        guard let node = holder else { return .build(isGranted: isGranted) }
        holder = nil
        next = .build(isGranted: isGranted)
        return .take(from: node)
    }

    private mutating func miss() -> Action {
        if case .build(let isGranted) = next { return .build(isGranted: isGranted) }
        misfits = misfits + 1
        refusesResults = true
        return misfits < Self.misfitsMax ? .ask(wait: .zero) : .build(isGranted: false)
    }
}
