// A thread that does work inside steps' networks for one that must stay in the host's.
import CLinux
import Glibc
import Linux

// Safety: the two pieces of state are accessed only while `signal` is locked.

/// A rootless thread that has entered another network has no right to return to the host's. Create it before the calling
/// thread enters a new PID namespace, after which that thread can start no other.
final class NetworkVisitor {
    private final class Queue: @unchecked Sendable {
        let signal = Signal()
        var work: (() -> Void)?
        var isClosed = false

        func serve() {
            signal.lock()
            while !isClosed {
                guard work != nil else {
                    signal.wait()
                    continue
                }
                work?()
                work = nil
                signal.unlockAndWake()
                signal.lock()
            }
            signal.unlock()
        }
    }

    private let queue = Queue()

    init() throws {
        guard WorkerThread.detach({ [queue] in queue.serve() }) else {
            throw SystemError(call: "start a thread", path: "", code: EAGAIN)
        }
    }

    deinit {
        queue.signal.lock()
        queue.isClosed = true
        queue.signal.unlockAndWake()
    }

    /// Blocks until `body` has run in the network `namespace`.
    func run<Value>(in namespace: Handle, _ body: () throws -> Value) throws -> Value {
        var result: Result<Value, any Error> = .failure(CancellationError())
        withoutActuallyEscaping(body) { body in
            queue.signal.lock()
            queue.work = {
                result = Result {
                    try Kernel.checkShim(linux_enter_network(namespace.raw), "enter", "a step's network")
                    return try body()
                }
            }
            queue.signal.unlockAndWake()
            queue.signal.lock()
            while queue.work != nil { queue.signal.wait() }
            queue.signal.unlock()
        }
        return try result.get()
    }
}
