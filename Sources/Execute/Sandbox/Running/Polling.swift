// Watches something on a second thread while the first one blocks.
import CLinux
import Glibc
import Linux

// Safety: a list of descriptors is passed to its shim for the length of the call only.

enum Polling {
    /// `poll` is first called after one interval, and never after this returns.
    static func every<Value>(
        milliseconds: CInt, _ poll: @escaping @Sendable () -> Void, during body: () throws -> Value
    ) throws -> Value {
        let stop = try StopSignal()
        let thread = WorkerThread {
            while unsafe linux_wait_readable([stop.handle.raw], 1, milliseconds) <= 0 { poll() }
        }
        guard let thread else { throw SystemError(call: "start a thread", path: "", code: EAGAIN) }
        defer {
            stop.raise()
            thread.join()
        }
        return try body()
    }
}
