// Holds the state of one live link: the outgoing calls that wait, the peer's calls that run, and the frames to send.
import Synchronization
import Tasks

final class LinkSession: Sendable {
    struct Waiter {
        let continuation: CheckedContinuation<[UInt8], any Error>
        /// What it ends with when its time is over, here or at the peer.
        let late: CallError
        let deadline: Duration
    }

    struct State {
        var lastID: UInt64 = 0
        var waiters: [UInt64: Waiter] = [:]
        /// The peer's calls that run.
        var running: [UInt64: RunningCall] = [:]
        /// The total size of their arguments.
        var runningBytes = 0
        /// Whether the peer was told to stop something.
        var hasTakenBack = false
        var parts: MessageAssembler
        var end: LinkEnd?
        var endedAt: Duration?
        var heardAt: Duration
        var timer = Timer(deadline: nil)
    }

    struct RunningCall {
        let stopper = JobStopper()
        /// Bytes of its arguments.
        let byteCount: Int
        let deadline: Duration
        /// The caller doesn't wait any more.
        var isGivenUp = false
    }

    let link: any PeerLink
    let peer: PeerIdentity
    let limits: CallLimits
    let clock: MeshClock
    let counts: CallCounts
    let outbox: Outbox
    let madeAt: Duration
    /// Whether the peer may not be here any more.
    let isDenied: @Sendable () -> Bool
    let state: Mutex<State>

    init(
        _ link: any PeerLink, with peer: PeerIdentity, limits: CallLimits, clock: MeshClock,
        counts: CallCounts, unfinished: UnfinishedBytes, isDenied: @escaping @Sendable () -> Bool
    ) {
        self.link = link
        self.peer = peer
        self.limits = limits
        self.clock = clock
        self.counts = counts
        self.isDenied = isDenied
        outbox = Outbox(framesMax: limits.waitingFramesMax)
        madeAt = clock.now()
        let parts = MessageAssembler(from: peer.name, unfinished: unfinished, bytesMax: limits.unfinishedBytesMax)
        state = Mutex(State(parts: parts, heardAt: madeAt))
    }

    // MARK: The end

    var ended: LinkEnd? { state.withLock { $0.end } }

    /// The first end counts: all own calls fail, all calls of the peer are stopped.
    func end(_ end: LinkEnd, farewell: String? = nil) {
        let (waiters, stoppers) = state.withLock { state -> ([Waiter], [JobStopper]) in
            guard state.end == nil else { return ([], []) }
            state.end = end
            state.endedAt = clock.now()
            defer { state.waiters = [:] }
            state.parts.take()
            // By number: who waits goes on in an order that is the same in every process.
            return (
                state.waiters.sorted { $0.key < $1.key }.map(\.value),
                state.running.sorted { $0.key < $1.key }.map(\.value.stopper)
            )
        }
        let lost = LinkLost(peer: peer.name, reason: "\(end)")
        for waiter in waiters { waiter.continuation.resume(throwing: lost) }
        for stopper in stoppers { stopper.stop() }
        outbox.close(farewell: farewell.map { .goodbye(reason: $0) })
        if farewell == nil { link.close() }
    }

    // MARK: The writer and the watch

    /// Writes what waits, until the end; then the link is closed.
    func write() async {
        while let frame = await outbox.next() {
            do {
                try await link.send(frame)
            } catch {
                end(.broken("\(error)"))
                break
            }
        }
        link.close()
    }

    /// Sends a sign of life now and then, and ends a link that gives none. Runs until it is cancelled.
    func watch() async {
        while await clock.tick(limits.aliveInterval) {
            // The farewell had its time.
            guard ended == nil else { return link.close() }
            let silence = clock.now() - state.withLock { $0.heardAt }
            guard silence < limits.silenceMax else { return end(.silent(silence)) }
            post(.alive)
        }
    }

    /// Ends the link if the peer reads so slowly that the outbox overflows.
    func post(_ frame: CallFrame, call: UInt64? = nil) {
        guard !outbox.post(frame, call: call) else { return }
        counts.add(\.violations)
        end(.violated("it does not read its responses"))
    }
}
