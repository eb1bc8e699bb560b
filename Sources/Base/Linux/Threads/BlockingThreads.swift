// Threads for work that blocks on disks and processes, so that the few threads of the concurrency runtime stay free.
import Glibc
import SystemPackage

/// A task executor over a fixed number of threads. Tasks that prefer it may block.
// Safety: all state is behind one mutex; a condition wakes idle threads.
package final class BlockingThreads: TaskExecutor, @unchecked Sendable {
    private let condition = Signal()
    private var jobs: [UnownedJob] = []

    /// Starts `count` threads, which live as long as the process.
    package init(count: Int = 16) {
        for number in 0..<count {
            WorkerThread.detach(stackBytes: Self.stackBytes) { [self] in
                Self.nameThisThread("weft-disk-\(number)")
                work()
            }
        }
    }

    /// Tar walks and unpackers keep buffers on the heap; what is deep is bounded.
    private static let stackBytes = 1 << 20
    /// A thread of these that waits for a peer looks again after this.
    private static let pauseMicroseconds: UInt32 = 2_000

    /// Passes a little time: for work on these threads that can't be woken.
    package static func pause() { usleep(pauseMicroseconds) }

    /// For `top` and debuggers. Swift's Glibc module has no `pthread_setname_np`.
    private static func nameThisThread(_ name: String) {
        let path = FilePath("/proc/thread-self/comm")
        guard let file = try? FileDescriptor.open(path, .writeOnly, options: .closeOnExec) else { return }
        _ = try? file.closeAfter { try file.writeAll(name.utf8) }
    }

    package func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        condition.lock()
        jobs.append(job)
        condition.unlockAndWakeOne()
    }

    private func work() {
        while true {
            condition.lock()
            while jobs.isEmpty { condition.wait() }
            let job = jobs.removeFirst()
            condition.unlock()
            unsafe job.runSynchronously(on: asUnownedTaskExecutor())
        }
    }
}
