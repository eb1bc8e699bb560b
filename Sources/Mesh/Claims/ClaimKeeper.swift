// Lets a node claim a step's digest before it runs the step, so that concurrent builds run it only once.
package import Digests
package import Gossip
package import MeshProtocol
package import RPC
import Solver
package import Stages
import Synchronization

/// The keeper is a node's client and server for claims: it asks a digest's home before a step runs, and is itself the
/// home of some digests. Claims only save work and are never needed for safety. When a home does not answer, the step
/// is built without a claim.
package final class ClaimKeeper: Sendable {
    /// A view assigns each digest its home in one state of the mesh. Views are compared by `number` alone.
    package struct View: Sendable {
        package let number: UInt64
        package let homes: Homes

        package init(number: UInt64, homes: Homes) {
            self.number = number
            self.homes = homes
        }
    }

    /// These are the keeper's dependencies on membership, RPC and time.
    package struct World: Sendable {
        package let view: @Sendable () -> View
        /// Returns the RPC client for the node of that name.
        package let desk: @Sendable (String) async throws -> NodeService
        package let clock: MeshClock

        package init(
            view: @escaping @Sendable () -> View, desk: @escaping @Sendable (String) async throws -> NodeService,
            clock: MeshClock
        ) {
            self.view = view
            self.desk = desk
            self.clock = clock
        }
    }

    /// The counters say how this node's requests for claims ended, and what the node did as a home.
    package struct Counts: Hashable, Sendable {
        /// Steps that were built with a claim.
        package internal(set) var granted = 0
        /// Steps that were built without a claim, because the home did not answer or was full.
        package internal(set) var unclaimed = 0
        /// Requests that waited for another build's claim.
        package internal(set) var waited = 0
        /// Steps that were not built, because another build had built them.
        package internal(set) var reused = 0
        package internal(set) var home = ClaimTableCounts()
    }

    /// The interval between checks for due refreshes, releases and expiries.
    static let tickInterval = Duration.milliseconds(250)
    /// The timeout of an RPC to a home, beyond the time of a long poll.
    static let answerTimeMax = Duration.seconds(2)

    let own: NodeName
    let world: World
    let state: Mutex<ClaimKeeperState>
    let wakes: AsyncStream<Void>
    let waker: AsyncStream<Void>.Continuation

    /// - Parameter firstNumber: above all request numbers of earlier runs, as Unix milliseconds are.
    package init(own: NodeName, firstNumber: UInt64, limits: ClaimLimits = ClaimLimits(), world: World) {
        self.own = own
        self.world = world
        state = Mutex(
            ClaimKeeperState(
                table: ClaimTable(own: own, limits: limits, at: world.clock.now()),
                held: HeldClaims(deadAfter: limits.deadAfter), lastNumber: firstNumber))
        (wakes, waker) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    package var counts: Counts {
        state.withLock { state in
            var counts = state.counts
            counts.home = state.table.counts
            return counts
        }
    }

    /// Counts the claims, long polls and unsent messages. It is 0 on an idle node.
    package var openCount: Int {
        state.withLock { $0.table.claimCount + $0.polls.count + ($0.held.isEmpty ? 0 : 1) }
    }

    // MARK: Orders of this node

    /// Returns the result of `build`, or the result of a concurrent build of the same step if `take` can use it.
    ///
    /// - Parameters:
    ///   - waits: called once, when it can't begin at once: because of a node, or of a home that is new.
    ///   - take: the result that a node has; nil when it has none, or it does not fit.
    ///   - build: `isMade` says that this node has cached the result. It is not called after a cancellation.
    ///   - follows: called whenever the home says that another build holds the claim.
    ///   - isMoved: whether the value of `build` means that the step moves to another node with its claim.
    package func once<Value: Sendable>(
        _ want: ClaimWant, waits: (String?) -> Void = { _ in }, take: (String) async throws -> Value?,
        build: () async -> (value: Value, isMade: Bool), follows: () -> Void = {},
        isMoved: (Value) -> Bool = { _ in false }
    ) async throws -> Value {
        var order = PendingClaimRequest(number: state.withLock { $0.newNumber() }, want: want, at: world.clock.now())
        defer { end(order) }
        var action = order.wait.step(.begin, at: world.clock.now())
        while true {
            try Task.checkCancellation()
            let event: ClaimWait.Event
            switch action {
            case .ask(let time):
                event = try await ask(&order, time)
                if let holder = order.noteWaiting(event) { waits(holder) }
                if case .answered(.held) = event { follows() }
            case .pause(let time):
                try await world.clock.sleep(time)
                event = .waited
            case .take(let node):
                if let value = try await take(node) {
                    note(order, \.reused)
                    order.isMade = true
                    return value
                }
                event = .missed
            case .build(let isGranted):
                begin(&order, isGranted: isGranted)
                let (value, isMade) = await build()
                order.isMade = isMade
                order.isMoved = isMoved(value)
                return value
            }
            action = order.wait.step(event, at: world.clock.now())
        }
    }

    /// Returns another node's record of a step, or nil if it has none or does not answer. The signature is not checked.
    package func remembered(
        _ digest: StageDigest, of partition: String, at node: String
    ) async -> StepRecord? {
        try? await CallTimeout.$current.withValue(Self.answerTimeMax) {
            try await world.desk(node).remembered(StepQuery(steps: [digest], partition: partition)).steps[digest]
        }
    }

    /// Whether other nodes wait for a step that this node builds. It is false when the home does not answer.
    package func isAwaited(_ key: ClaimKey) async -> Bool {
        look()
        let (claim, home) = state.withLock { ($0.held.claim(of: key), $0.homes.home(of: key.homeBytes)) }
        guard let claim, let home else { return false }
        let answers = try? await ask(home, ClaimQuery(number: claim.number, wants: [claim.want], wait: .zero))
        return answers?.isAwaited ?? false
    }

    private func ask(_ order: inout PendingClaimRequest, _ time: Duration) async throws -> ClaimWait.Event {
        order.want.refusesResults = order.wait.refusesResults
        look()
        guard let home = state.withLock({ $0.homes.home(of: order.want.key.homeBytes) }) else {
            return .unanswered(isFinal: true)
        }
        order.isOpen = true
        do {
            let query = ClaimQuery(number: order.number, wants: [order.want], wait: time)
            let answers = try await ask(home, query)
            guard let answer = answers.answers.first else { return .unanswered(isFinal: false) }
            note(answer, &order)
            return .answered(answer)
        } catch {
            try Task.checkCancellation()
            if case CallError.refused = error { return .unanswered(isFinal: true) }
            if let error = error as? any UnreachedNode, error.isAbsent { return .absent }
            return .unanswered(isFinal: false)
        }
    }

    private func ask(_ home: NodeName, _ query: ClaimQuery) async throws -> ClaimAnswers {
        guard home != own else { return await claim(query, from: own.text) }
        return try await CallTimeout.$current.withValue(query.wait + Self.answerTimeMax) {
            try await world.desk(home.text).claim(query)
        }
    }

    private func note(_ answer: ClaimAnswer, _ order: inout PendingClaimRequest) {
        switch answer {
        case .granted where !order.isHeld:
            order.isHeld = true
            let claim = HeldClaim(number: order.number, want: order.want)
            change { $0.hold(.began(claim, isKnown: true)) }
        case .made, .notHome, .full: order.isOpen = false
        case .granted, .held, .settling: break
        }
    }

    private func begin(_ order: inout PendingClaimRequest, isGranted: Bool) {
        note(order, isGranted ? \.granted : \.unclaimed)
        guard !order.isHeld else { return }
        // The claim was not granted, so the home is told of it in order that others wait.
        order.isHeld = true
        let claim = HeldClaim(number: order.number, want: order.want)
        change { $0.hold(.began(claim, isKnown: false)) }
    }

    private func note(_ order: PendingClaimRequest, _ count: any WritableKeyPath<Counts, Int> & Sendable) {
        state.withLock { state in
            state.counts[keyPath: count] += 1
            if order.wait.hasWaited { state.counts.waited += 1 }
        }
    }

    private func end(_ order: PendingClaimRequest) {
        guard order.isHeld || order.isOpen else { return }
        let release = ClaimRelease(
            number: order.number, key: order.want.key, isMade: order.isHeld && order.isMade, isMoved: order.isMoved)
        change { $0.hold(.ended(release)) }
    }

    /// Changes the state, and wakes the background loop to send the resulting messages.
    func change(_ body: (inout ClaimKeeperState) -> Void) {
        state.withLock { state in
            state.now = max(state.now, world.clock.now())
            body(&state)
        }
        waker.yield()
    }
}
