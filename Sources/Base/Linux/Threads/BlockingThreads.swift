// Threads for work that blocks on disks and processes, so that the few threads of the concurrency runtime stay free.
import Glibc
import SystemPackage

/// A task executor over a fixed number of threads. Tasks that prefer it may block.
package final class BlockingThreads: TaskExecutor {
    // Safety: all state is behind one mutex; a condition wakes idle threads.
    private final class Queue: @unchecked Sendable {
        private let condition = Signal()
        /// A job keeps its executor alive, so the queue is closed only when it is empty.
        private var jobs: [(job: UnownedJob, executor: BlockingThreads)] = []
        private var isClosed = false

        func add(_ job: UnownedJob, of executor: BlockingThreads) {
            condition.lock()
            jobs.append((job, executor))
            condition.unlockAndWakeOne()
        }

        func close() {
            condition.lock()
            isClosed = true
            condition.unlockAndWake()
        }

        /// False once the queue is closed.
        func runNext() -> Bool {
            condition.lock()
            while jobs.isEmpty, !isClosed { condition.wait() }
            let next = jobs.isEmpty ? nil : jobs.removeFirst()
            condition.unlock()
            guard let (job, executor) = next else { return false }
            withExtendedLifetime(executor) { unsafe job.runSynchronously(on: executor.asUnownedTaskExecutor()) }
            return true
        }
    }

    private let queue = Queue()

    /// Starts `count` threads, which end with this object.
    package init(count: Int = 16) {
        for number in 0..<count {
            WorkerThread.detach(stackBytes: Self.stackBytes) { [queue] in
                Self.nameThisThread("weft-disk-\(number)")
                while queue.runNext() {}
            }
        }
    }

    deinit { queue.close() }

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

    package func enqueue(_ job: consuming ExecutorJob) { queue.add(UnownedJob(job), of: self) }
}
