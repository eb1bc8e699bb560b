// Lets tasks wait for the slots of a node.
package import MeshProtocol
package import RPC
import Scheduling
import Solver
package import Stages
import Synchronization
import Tasks

/// `Admission` runs work once its `SlotQueue` grants a slot, and releases the slot however the work ends. While it is
/// closed, it refuses all waiting work.
package final class Admission: Sendable {
    /// `Turn` is the decision for one waiter.
    private enum Turn: Sendable { case granted, refused, recalled }

    private struct State {
        var queue: SlotQueue
        var waiters: [SlotQueue.Ticket: OnceAnswer<Turn>] = [:]
        var isClosed = false

        mutating func wait(_ ticket: SlotQueue.Ticket) -> OnceAnswer<Turn> {
            let turn = OnceAnswer<Turn>()
            waiters[ticket] = turn
            return turn
        }

        mutating func remove(_ ticket: SlotQueue.Ticket) -> OnceAnswer<Turn>? {
            queue.leave(ticket)
            return waiters.removeValue(forKey: ticket)
        }

        /// The waiters whose turn is decided, in order.
        mutating func decide() -> [(OnceAnswer<Turn>?, Turn)] {
            guard !isClosed else { return waiters.keys.sorted().map { (remove($0), .refused) } }
            return queue.grant().map { (waiters.removeValue(forKey: $0), .granted) }
        }
    }

    /// The time that the next step of a chain gets to take a freed slot before that is offered.
    package static let offerDelay = Duration.milliseconds(50)
    /// While the inputs of a moved step arrive, its slot is kept from steps that are ready for so long,
    private static let reservationTime = Duration.milliseconds(750)
    /// and from further offers for so long.
    private static let arrivalTime = Duration.seconds(30)

    private let state: Mutex<State>

    /// - Parameter memory: bytes of all that run together.
    package init(slots: Int, memory: Int64 = .max, node: String = "") {
        state = Mutex(State(queue: SlotQueue(slots: slots, memory: memory, node: node)))
    }

    package var counts: (running: Int, waiting: Int) {
        state.withLock { ($0.queue.runningCount, $0.queue.waitingCount) }
    }

    package func running(of build: String) -> Int { state.withLock { $0.queue.runningCount(of: build) } }

    /// See `SlotQueue.tick`.
    package func tick(runningElsewhere: [String: Int] = [:]) {
        change { $0.queue.tick(runningElsewhere: runningElsewhere) }
    }

    /// Nothing new begins; what waits is refused.
    package func close() { change { $0.isClosed = true } }

    /// Ends what `close` began.
    package func open() { change { $0.isClosed = false } }

    /// The result of `work`, once there are a slot and its bytes of memory; nil when the node takes nothing more.
    ///
    /// - Parameter voice: told when the step is queued. Its client may then make this throw `StageRecalled`.
    package func run<Value: Sendable>(
        _ build: String, groups: [String] = [], memory: Int64 = 0, isFinal: Bool = false, isCopy: Bool = false,
        voice: StageLogBroadcaster? = nil,
        _ work: () async throws -> Value
    ) async throws -> Value? {
        guard
            let (ticket, turn) = enter({
                $0.enter(build, groups: groups, memory: memory, isFinal: isFinal, isCopy: isCopy)
            })
        else {
            return nil
        }
        defer { change { _ = $0.remove(ticket) } }
        if state.withLock({ $0.waiters[ticket] != nil }) { voice?.setWait(.slot) { self.recall(ticket) } }
        let decision = await turn.value(ifCancelled: .refused)
        try Task.checkCancellation()
        if decision == .recalled { throw StageRecalled() }
        guard decision == .granted else { return nil }
        voice?.setWait(.nothing)
        return try await work()
    }

    /// As `NodeServices.offerSlot`.
    ///
    /// - Parameter memory: the bytes that a step of the request's class is expected to need.
    package func offerSlot(_ request: SlotRequest, memory: Int64, clock: MeshClock, _ offer: SlotTaker.Decision) async {
        guard let (ticket, first) = enter({ $0.request(running: request.running, memory: memory) }) else { return }
        defer { change { _ = $0.remove(ticket) } }
        var next: OnceAnswer<Turn>? = first
        while let turn = next {
            guard await turn.value(ifCancelled: .refused) == .granted else { return }
            if state.withLock({ $0.queue.expectsSteps }) { try? await clock.sleep(Self.offerDelay) }
            if Task.isCancelled { return }
            next = change { !$0.isClosed && $0.queue.reserve(ticket) ? nil : $0.wait(ticket) }
        }
        guard let build = await offer() else { return }
        change { $0.queue.accept(ticket, for: build) }
        try? await clock.sleep(Self.reservationTime)
        change { $0.queue.endReservation(ticket) }
        try? await clock.sleep(Self.arrivalTime)
    }

    private func enter(_ add: (inout SlotQueue) -> SlotQueue.Ticket?) -> (SlotQueue.Ticket, OnceAnswer<Turn>)? {
        change { state in add(&state.queue).map { ($0, state.wait($0)) } }
    }

    /// The lock decides between a recall and a grant, so a recalled step has never started.
    private func recall(_ ticket: SlotQueue.Ticket) {
        change { $0.waiters[ticket] == nil ? nil : $0.remove(ticket) }?.give(.recalled)
    }

    private func change<Value: Sendable>(_ body: (inout State) -> Value) -> Value {
        let (value, turns) = state.withLock { (body(&$0), $0.decide()) }
        for (waiter, turn) in turns { waiter?.give(turn) }
        return value
    }
}

extension StageWork {
    /// Only what an image's own commands do takes memory worth counting.
    package var runsProgram: Bool { process != nil }
}
