// Blocking work on a thread of its own, so that Swift's few pool threads never wait for a process.
import CLinux
import Glibc

// Safety: a counter is passed to read and write for the length of the call only.

/// A flag that a blocked thread can wait for beside other descriptors.
package final class StopSignal: Sendable {
    package let handle: Handle

    package init() throws { handle = Handle(owning: try Kernel.checkShim(linux_eventfd(), "create an eventfd", "")) }

    /// May be called from anywhere, any number of times.
    package func raise() {
        var one: UInt64 = 1
        _ = unsafe write(handle.raw, &one, 8)
    }

    /// For a signal that is raised again and again: what was raised so far is seen.
    package func lower() {
        var count: UInt64 = 0
        _ = unsafe read(handle.raw, &count, 8)
    }
}

/// Runs `work` on a new thread. Cancellation of the task only raises the signal: `work` decides how to end.
package func onOwnThread<Result: Sendable>(
    _ work: @escaping @Sendable (StopSignal) throws -> Result
) async throws -> Result {
    let stop = try StopSignal()
    return try await withTaskCancellationHandler {
        try await withCheckedThrowingContinuation { continuation in
            let isStarted = WorkerThread.detach { continuation.resume(with: Swift.Result { try work(stop) }) }
            if !isStarted { continuation.resume(throwing: SystemError(call: "start a thread", path: "", code: EAGAIN)) }
        }
    } onCancel: {
        stop.raise()
    }
}
