// Hands on answers in the order of their questions, which are asked concurrently.
import Synchronization

final class OrderedAnswers: Sendable {
    private struct State {
        var asked = 0
        var sent = 0
        var early: [Int: BuildMachine.Event] = [:]
    }

    private let state = Mutex(State())

    func nextPlace() -> Int {
        state.withLock { state in
            defer { state.asked += 1 }
            return state.asked
        }
    }

    /// Calls `send`, under a lock, with every answer whose turn has come.
    func put(_ answer: BuildMachine.Event, at place: Int, send: (BuildMachine.Event) -> Void) {
        state.withLock { state in
            state.early[place] = answer
            while let next = state.early.removeValue(forKey: state.sent) {
                send(next)
                state.sent += 1
            }
        }
    }
}
