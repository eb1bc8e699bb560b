// Signals: Ctrl-C, SIGTERM and a closed terminal end weft in order; SIGHUP has a node read its files again.
import Dispatch
import Glibc
import Synchronization

/// Watches from its making on: made before there is anything that an end would leave behind.
// Safety: the sources are made once and never changed; what they call is behind a mutex.
package final class StopSignals: @unchecked Sendable {
    private struct State {
        var isStopped = false
        var isUnread = false
        var lastSignal: Int32?
        var reason: String?
        var stop: (@Sendable () -> Void)?
    }

    private let state = Mutex(State())
    private var sources: [any DispatchSourceSignal] = []

    /// - Parameter hangsUp: a closed terminal is an end, too, unless weft was started to outlive it (nohup).
    package init(hangsUp: Bool = true) {
        let numbers = [SIGINT, SIGTERM] + (hangsUp && !Self.ignoresHangUps ? [SIGHUP] : [])
        sources = numbers.map { number in
            signal(number, SIG_IGN)
            let source = DispatchSource.makeSignalSource(signal: number, queue: .global())
            source.setEventHandler { [weak self] in
                // Whoever asks twice means it.
                signal(number, SIG_DFL)
                self?.state.withLock { $0.lastSignal = number }
                self?.stop()
            }
            source.resume()
            return source
        }
    }

    private init(sources: [any DispatchSourceSignal]) { self.sources = sources }

    /// Watches no signal: for one of a server's builds, which only `stop` ends.
    package static func manual() -> StopSignals { StopSignals(sources: []) }

    // Safety: the handler is looked at as a number, and never called.
    private static var ignoresHangUps: Bool {
        var action = sigaction()
        guard unsafe sigaction(SIGHUP, nil, &action) == 0 else { return false }
        let handler = unsafe unsafeBitCast(action.__sigaction_handler.sa_handler, to: Int.self)
        let ignored = unsafe unsafeBitCast(SIG_IGN, to: Int.self)
        return handler == ignored
    }

    /// As a signal would.
    package func stop() {
        let stop = state.withLock { state in
            state.isStopped = true
            return state.stop
        }
        stop?()
    }

    /// For a stop that the user did not ask for. The first reason counts.
    package func stop(because reason: String) {
        state.withLock { if !$0.isStopped { $0.reason = reason } }
        stop()
    }

    package var reason: String? { state.withLock { $0.reason } }

    /// The last signal was SIGTERM.
    package var isTerminated: Bool { state.withLock { $0.lastSignal == SIGTERM } }

    /// Nobody reads any more what this program writes: it ends, without a word.
    package func stopUnread() {
        state.withLock { $0.isUnread = true }
        stop()
    }

    package var isUnread: Bool { state.withLock { $0.isUnread } }
    package var isStopped: Bool { state.withLock { $0.isStopped } }

    /// From now on `stop` is what a signal calls; at once when one has come already.
    package func call(_ stop: @escaping @Sendable () -> Void) {
        let isStopped = state.withLock { state in
            state.stop = stop
            return state.isStopped
        }
        if isStopped { stop() }
    }

    /// Runs `work` in a task that a stop cancels.
    package func cancelling<Value: Sendable>(_ work: @escaping @Sendable () async throws -> Value) async throws -> Value
    {
        let task = Task { try await work() }
        call { task.cancel() }
        return try await task.value
    }
}

/// SIGHUP, once for all that come before somebody looks.
// Safety: the source is made once and never changed.
package final class ReloadSignals: @unchecked Sendable {
    package let received: AsyncStream<Void>
    private let source: any DispatchSourceSignal

    package init() {
        let (received, sender) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        self.received = received
        signal(SIGHUP, SIG_IGN)
        source = DispatchSource.makeSignalSource(signal: SIGHUP, queue: .global())
        source.setEventHandler { sender.yield() }
        source.resume()
    }
}
