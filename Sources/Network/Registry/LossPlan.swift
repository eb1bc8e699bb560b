// When to resume the transfer of a blob, and when to stop: a value without a clock.
import HTTPClient

/// When a blob whose connections are lost in the middle is given up. A connection that brought something begins the
/// count and the delays anew: a long blob may lose many.
struct LossPlan {
    private let bounds: RegistryBounds
    private var plan: RetryPlan
    private var inRow = 0
    private var all = 0

    init(_ bounds: RegistryBounds) {
        self.bounds = bounds
        plan = RetryPlan(bounds)
    }

    /// The next delay after a connection that brought `byteCount` bytes; nil to give up.
    mutating func delay(afterBringing byteCount: Int64, jitter: Double) -> Duration? {
        if byteCount >= bounds.blobProgressBytes {
            plan = RetryPlan(bounds)
            inRow = 0
        }
        inRow += 1
        all += 1
        guard inRow < bounds.blobLossesInRowMax, all < bounds.blobLossesMax else { return nil }
        return plan.delay(after: .failed, jitter: jitter)
    }
}
