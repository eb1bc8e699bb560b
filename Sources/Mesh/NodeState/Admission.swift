// The slots of a node as tasks see them: they wait for one, and give it back.
package import Stages
import Synchronization

package final class Admission: Sendable {
    private struct State {
        var queue: SlotQueue
        var waiters: [SlotQueue.Ticket: CheckedContinuation<Void, Never>] = [:]
        var granted: Set<SlotQueue.Ticket> = []
        var isClosed = false

        /// All of them, first come first.
        mutating func takeWaiters() -> [CheckedContinuation<Void, Never>] {
            defer { waiters = [:] }
            return waiters.sorted { $0.key < $1.key }.map(\.value)
        }
    }

    private let state: Mutex<State>

    /// - Parameter memory: bytes of all that run together.
    package init(slots: Int, memory: Int64 = .max) {
        state = Mutex(State(queue: SlotQueue(slots: slots, memory: memory)))
    }

    package var counts: (running: Int, waiting: Int) {
        state.withLock { ($0.queue.runningCount, $0.queue.waitingCount) }
    }

    package func running(of build: String) -> Int { state.withLock { $0.queue.runningCount(of: build) } }

    /// See `SlotQueue.tick`.
    package func tick(runningElsewhere: [String: Int] = [:]) {
        state.withLock { $0.queue.tick(runningElsewhere: runningElsewhere) }
        grant()
    }

    /// Nothing new begins; what waits is refused.
    package func close() {
        let waiters = state.withLock { state in
            state.isClosed = true
            return state.takeWaiters()
        }
        for waiter in waiters { waiter.resume() }
    }

    /// Ends what `close` began.
    package func open() { state.withLock { $0.isClosed = false } }

    /// The result of `work`, once there are a slot and its bytes of memory; nil when the node takes nothing more.
    package func run<Value: Sendable>(
        _ build: String, memory: Int64 = 0, _ work: () async throws -> Value
    ) async throws -> Value? {
        guard let ticket = state.withLock({ $0.isClosed ? nil : $0.queue.enter(build, memory: memory) }) else {
            return nil
        }
        defer { leave(ticket) }
        await wait(for: ticket)
        try Task.checkCancellation()
        guard state.withLock({ $0.granted.contains(ticket) }) else { return nil }
        return try await work()
    }

    private func wait(for ticket: SlotQueue.Ticket) async {
        await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                // Another one's `grant` may have been faster.
                let isGranted = state.withLock { state in
                    guard !state.granted.contains(ticket) else { return true }
                    state.waiters[ticket] = continuation
                    return false
                }
                guard !isGranted else { return continuation.resume() }
                if Task.isCancelled { wake(ticket) }
                grant()
            }
        } onCancel: {
            wake(ticket)
        }
    }

    private func wake(_ ticket: SlotQueue.Ticket) {
        state.withLock { $0.waiters.removeValue(forKey: ticket) }?.resume()
    }

    private func leave(_ ticket: SlotQueue.Ticket) {
        state.withLock { state in
            state.queue.leave(ticket)
            state.granted.remove(ticket)
        }
        grant()
    }

    private func grant() {
        let woken = state.withLock { state -> [CheckedContinuation<Void, Never>] in
            guard !state.isClosed else {
                return state.takeWaiters()
            }
            return state.queue.grant().compactMap { ticket in
                state.granted.insert(ticket)
                return state.waiters.removeValue(forKey: ticket)
            }
        }
        for waiter in woken { waiter.resume() }
    }
}

extension StageWork {
    /// Only what an image's own commands do takes memory worth counting.
    package var runsProgram: Bool { process != nil }
}
