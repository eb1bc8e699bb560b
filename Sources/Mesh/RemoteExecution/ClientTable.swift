// Tracks a node's connected clients: which results they use, and whether they know which node takes those over.
import NodeState
import RPC
import Synchronization

/// `ClientTable` attributes each use to the caller of the current RPC, and ignores calls from nodes.
final class ClientTable: Sendable {
    struct Connection: Hashable, Sendable {
        let name: String
        let linkedAt: Duration
    }

    typealias Results = ResultsInUse<Connection>.Results

    private struct State {
        var calls: [Connection: IncomingCall] = [:]
        var results = ResultsInUse<Connection>()
        var successor = ""
        var informed: Set<Connection> = []
    }

    private let start = ContinuousClock.now
    private let state = Mutex(State())

    private func caller(in state: inout State) -> Connection? {
        guard let call = IncomingCall.current, call.peer.role == .client else { return nil }
        let connection = Connection(name: call.peer.name, linkedAt: call.linkedAt)
        state.calls[connection] = call
        return connection
    }

    func use(_ results: Results, of partition: String) {
        state.withLock { state in
            if let caller = caller(in: &state) { state.results.use(results, of: partition, by: caller) }
        }
    }

    func inherit(_ results: Results, of partition: String) {
        state.withLock { $0.results.inherit(results, of: partition, now: start.duration(to: .now)) }
    }

    /// Drops the clients that have been away for too long to come back.
    func expire() {
        state.withLock { state in
            for (connection, call) in state.calls where call.disconnectedFor ?? .zero > LastingStages.absenceMax {
                state.calls[connection] = nil
                state.results.forget(connection)
            }
            state.results.expire(now: start.duration(to: .now))
        }
    }

    /// The results in use, by partition. It is empty if no client is connected, since none would learn of their
    /// handover.
    var resultsInUse: [String: Results] {
        state.withLock { $0.calls.values.contains { $0.disconnectedFor == nil } ? $0.results.byClass : [:] }
    }

    /// The last call of each client.
    var calls: [IncomingCall] { state.withLock { Array($0.calls.values) } }

    func announce(successor: String) { state.withLock { $0.successor = successor } }

    /// Returns the successor for the node info, which every build reads once a second, and notes that the caller knows
    /// it.
    func successorForCaller() -> String {
        state.withLock { state in
            if let caller = caller(in: &state), !state.successor.isEmpty { state.informed.insert(caller) }
            return state.successor
        }
    }

    var areAllInformed: Bool {
        state.withLock { state in state.calls.allSatisfy { $1.disconnectedFor != nil || state.informed.contains($0) } }
    }
}
