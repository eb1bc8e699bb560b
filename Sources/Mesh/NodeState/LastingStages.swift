// Keeps a node's stages running while their client reconnects.
package import MeshProtocol
package import RPC
import Stages
import Synchronization
import Tasks

/// `LastingStages` lets a client whose link broke rejoin a running stage by repeating its request. A stage that has
/// begun goes on for `absenceMax` without its client. It ends at once if the client cancels it or is revoked, or if it
/// has no digest to be found by. A stage that other builds wait for is not abandoned, since they would have to start
/// over.
package final class LastingStages: Sendable {
    package typealias Make = @Sendable (StageLogBroadcaster) async -> StageOutcome
    private typealias Work = @Sendable () async -> Void

    package static let absenceMax = Duration.seconds(30)

    /// `Key` is equal for requests that ask for the same stage: the same caller, partition, claim and input layers.
    private struct Key: Hashable, Sendable {
        let caller: PeerIdentity
        let partition: String
        let claim: ClaimKey
        let ground: StepRecord
    }

    /// `Waiter` is an RPC that waits for the outcome of a stage.
    private struct Waiter: Sendable {
        let call: IncomingCall
        let answer: CheckedContinuation<StageOutcome, Never>
    }

    /// `Running` holds the handles of a stage's task.
    private struct Running: Sendable {
        /// Of the order that it was begun for.
        let number: UInt64
        let voice: StageLogBroadcaster
        let stopper = JobStopper()
    }

    /// `Stage` is a running stage that requests may join.
    private struct Stage: Sendable {
        let running: Running
        let key: Key
        /// That ordered it last.
        var build: String
        /// By the numbers of their orders.
        var waiters: [UInt64: Waiter]
        /// The order whose link broke when no other one waited; nil while one does.
        var leftBy: (number: UInt64, call: IncomingCall)?

        /// Of two builds one may be stopped, and the other goes on: each has its own while both wait.
        func isOpen(to build: String) -> Bool { waiters.isEmpty || self.build == build }

        /// Those whose link is older than another one's: it is dead, and nobody here has noticed yet.
        mutating func takeOutdated() -> [Waiter] {
            let newest = waiters.values.map(\.call.linkedAt).max()
            let outdated = waiters.filter { $0.value.call.linkedAt != newest }.sorted { $0.key < $1.key }
            for (number, _) in outdated {
                waiters[number] = nil
                running.voice.close(to: number)
            }
            return outdated.map(\.value)
        }
    }

    /// `Resolution` says what happens to a stage when a waiter leaves.
    private enum Resolution: Sendable {
        case goesOn
        /// For a while.
        case isLeft(Running, ClaimKey)
        case ends(Running)
    }

    private struct State: Sendable {
        /// Those that may be joined, in the order of their beginning.
        var stages: [Stage] = []
        private var last: UInt64 = 0

        mutating func newNumber() -> UInt64 {
            last += 1
            return last
        }

        /// The stage that `waiter` waits for from now on, whether it is to begin, and who waits no more.
        mutating func enter(
            _ listener: StageLogBroadcaster.Listener, _ key: Key, _ build: String, _ waiter: Waiter
        ) -> (Running, isNew: Bool, outdated: [Waiter]) {
            if let place = stages.firstIndex(where: { $0.key == key && $0.isOpen(to: build) }) {
                stages[place].waiters[listener.number] = waiter
                stages[place].build = build
                stages[place].leftBy = nil
                let outdated = stages[place].takeOutdated()
                if stages[place].waiters[listener.number] != nil { stages[place].running.voice.open(to: listener) }
                return (stages[place].running, false, outdated)
            }
            let running = Running(number: listener.number, voice: StageLogBroadcaster(listener))
            stages.append(Stage(running: running, key: key, build: build, waiters: [listener.number: waiter]))
            return (running, true, [])
        }

        mutating func leave(_ number: UInt64, isCutOff: Bool) -> (Waiter?, Resolution) {
            guard let place = stages.firstIndex(where: { $0.waiters[number] != nil }) else { return (nil, .goesOn) }
            let waiter = stages[place].waiters.removeValue(forKey: number)
            let running = stages[place].running
            running.voice.close(to: number)
            guard stages[place].waiters.isEmpty else { return (waiter, .goesOn) }
            // What has not begun loses nothing.
            guard isCutOff, running.voice.hasBegun else {
                stages.remove(at: place)
                return (waiter, .ends(running))
            }
            stages[place].leftBy = waiter.map { (number, $0.call) }
            return (waiter, .isLeft(running, stages[place].key.claim))
        }

        /// Whether the stage is to end: nobody has come since.
        mutating func giveUp(_ stage: UInt64, leftBy number: UInt64) -> Bool {
            guard let place = stages.firstIndex(where: { $0.running.number == stage && $0.leftBy?.number == number })
            else {
                return false
            }
            stages.remove(at: place)
            return true
        }

        /// What was left by those who may not come back.
        mutating func takeDenied() -> [Running] {
            let denied = stages.filter { $0.leftBy?.call.isDenied ?? false }.map(\.running)
            stages.removeAll { stage in denied.contains { $0.number == stage.running.number } }
            return denied
        }

        /// Those who wait for the stage, first come first.
        mutating func end(_ stage: UInt64) -> [Waiter] {
            guard let place = stages.firstIndex(where: { $0.running.number == stage }) else { return [] }
            return stages.remove(at: place).waiters.sorted { $0.key < $1.key }.map(\.value)
        }
    }

    private let clock: MeshClock
    private let isAwaited: @Sendable (ClaimKey) async -> Bool
    private let state = Mutex(State())
    private let works: AsyncStream<Work>
    private let starter: AsyncStream<Work>.Continuation

    /// - Parameter isAwaited: whether other orders wait for a stage that is made here.
    package init(_ clock: MeshClock, isAwaited: @escaping @Sendable (ClaimKey) async -> Bool = { _ in false }) {
        self.clock = clock
        self.isAwaited = isAwaited
        // As many as there are orders; each is taken at once.
        (works, starter) = AsyncStream.makeStream(bufferingPolicy: .unbounded)
    }

    /// Runs the stages, and ends them when the task is cancelled. Called once.
    package func run() async {
        await withDiscardingTaskGroup { group in
            for await work in works { group.addTask { await work() } }
            group.cancelAll()
        }
    }

    /// The outcome of `make`, or that of an earlier order for the same; `.stopped` for a call that has ended. Only `make`
    /// holds the order, with its secrets: both go when it returns.
    package func perform(
        _ order: ShippedRequest, for call: IncomingCall, _ events: EventQueue, _ make: @escaping Make
    ) async -> StageOutcome {
        let number = state.withLock { $0.newNumber() }
        let listener = StageLogBroadcaster.Listener(number: number, title: order.order.title, events: events)
        guard let claim = order.want?.key, let ground = order.order.step(making: nil) else {
            return await make(StageLogBroadcaster(listener))
        }
        // A server's callers do not share a run's output, which may show their proxy variables.
        let key = Key(caller: call.peer, partition: order.home, claim: claim, ground: ground)
        let build = order.build
        return await withTaskCancellationHandler {
            await withCheckedContinuation { answer in
                enter(listener, key, build, Waiter(call: call, answer: answer), make)
                // The handler below may have run before there was a waiter.
                if Task.isCancelled { leave(number, isCutOff: call.isCutOff) }
            }
        } onCancel: {
            leave(number, isCutOff: call.isCutOff)
        }
    }

    /// To be called when others are denied than before, and their links were closed.
    package func endDenied() {
        for running in state.withLock({ $0.takeDenied() }) { running.stopper.stop() }
    }

    private func enter(
        _ listener: StageLogBroadcaster.Listener, _ key: Key, _ build: String, _ waiter: Waiter, _ make: @escaping Make
    ) {
        let (running, isNew, outdated) = state.withLock { $0.enter(listener, key, build, waiter) }
        for waiter in outdated { waiter.answer.resume(returning: .stopped) }
        guard isNew else { return }
        let yielded = starter.yield {
            let result = await running.stopper.run { await make(running.voice) }
            self.end(running, (try? result.get()) ?? .stopped)
        }
        if case .terminated = yielded { end(running, .stopped) }
    }

    private func end(_ running: Running, _ outcome: StageOutcome) {
        for waiter in state.withLock({ $0.end(running.number) }) { waiter.answer.resume(returning: outcome) }
    }

    /// - Parameter isCutOff: nobody wanted the end of the call.
    private func leave(_ number: UInt64, isCutOff: Bool) {
        let (waiter, fate) = state.withLock { $0.leave(number, isCutOff: isCutOff) }
        waiter?.answer.resume(returning: .stopped)
        switch fate {
        case .goesOn: break
        case .ends(let running): running.stopper.stop()
        case .isLeft(let running, let claim):
            starter.yield {
                repeat {
                    guard (try? await self.clock.sleep(Self.absenceMax)) != nil else { return }
                } while await self.isAwaited(claim)
                if self.state.withLock({ $0.giveUp(running.number, leftBy: number) }) { running.stopper.stop() }
            }
        }
    }
}
