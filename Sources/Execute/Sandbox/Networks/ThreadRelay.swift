// Calls from a thread that cannot create threads, made for it by the thread that started it.
import Glibc
import Linux

// Safety: `call` and `outcome` are used only while `signal` is locked.

/// After unshare(CLONE_NEWPID) a thread cannot create threads (clone(2), EINVAL). If it resumes a task while Dispatch has no
/// idle worker, Dispatch retries for ever to create one, and no task of the process runs again.
final class ThreadRelay: @unchecked Sendable {
    private let signal = Signal()
    private var call: (@Sendable () -> Void)?
    private var outcome: Result<Void, any Error>?

    private init() {}

    /// Runs `work` on a new thread, and its relayed calls on this one.
    static func run(_ work: @escaping @Sendable (ThreadRelay) throws -> Void) throws {
        let relay = ThreadRelay()
        guard let thread = WorkerThread({ relay.finish(Result { try work(relay) }) }) else {
            throw SystemError(call: "start a thread", path: "", code: EAGAIN)
        }
        defer { thread.join() }
        try relay.serve().get()
    }

    /// Returns when `body` has run on the starting thread.
    func perform(_ body: @escaping @Sendable () -> Void) {
        signal.lock()
        call = body
        signal.unlockAndWake()
        signal.lock()
        while call != nil { signal.wait() }
        signal.unlock()
    }

    private func finish(_ result: Result<Void, any Error>) {
        signal.lock()
        outcome = result
        signal.unlockAndWake()
    }

    private func serve() -> Result<Void, any Error> {
        while true {
            signal.lock()
            defer { signal.unlockAndWake() }
            while call == nil, outcome == nil { signal.wait() }
            if let outcome { return outcome }
            call?()
            call = nil
        }
    }
}
