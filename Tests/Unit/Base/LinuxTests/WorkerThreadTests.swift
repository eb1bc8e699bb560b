// Detached threads run their body, and a signal wakes a thread that waits for it.
import Linux
import Synchronization
import Testing

@Suite struct `Detached threads` {
    @Test(arguments: [nil, 1 << 20] as [Int?])
    func `run their body and wake a waiting thread`(stackBytes: Int?) throws {
        let signal = Signal()
        let hasRun = Atomic(false)
        signal.lock()
        defer { signal.unlock() }
        let isStarted = WorkerThread.detach(stackBytes: stackBytes) {
            signal.lock()
            hasRun.store(true, ordering: .relaxed)
            signal.unlockAndWakeOne()
        }
        try #require(isStarted)
        while !hasRun.load(ordering: .relaxed) { signal.wait() }
    }
}
