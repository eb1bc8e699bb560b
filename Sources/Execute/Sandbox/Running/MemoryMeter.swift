// How much memory a step needed, and whether a limit killed it: also known when the step ends with an error.
import Synchronization

package final class MemoryMeter: Sendable {
    package struct Reading: Sendable {
        /// Bytes of anonymous and shared memory; 0 for a step that ended before the first sample.
        package var peak: Int64 = 0
        /// The step failed at its own limit of so many bytes.
        package var exceededLimit: Int64?
        /// See `RunOutcome.outOfSharedMemory`.
        package var hitSharedLimit = false
    }

    /// Usage is sampled because the kernel's own peak includes the page cache, which it can reclaim.
    static let intervalMilliseconds: CInt = 100

    private let reading = Mutex(Reading())

    package init() {}

    /// What was measured since the last call.
    package func take() -> Reading {
        reading.withLock { reading in
            defer { reading = Reading() }
            return reading
        }
    }

    func sample(_ bytes: Int64) { reading.withLock { $0.peak = max($0.peak, bytes) } }

    func note(_ outcome: RunOutcome, limit: Int64?) {
        reading.withLock { reading in
            reading.hitSharedLimit = outcome.outOfSharedMemory
            if outcome.outOfMemory, !outcome.outOfSharedMemory, outcome.exitCode != 0 { reading.exceededLimit = limit }
        }
    }
}
