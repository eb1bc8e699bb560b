// How fast a peer has to answer so that it is waited for.

/// Whoever asks several peers for the same thing lets go of one that is slower, and asks the next.
package struct AnswerPace: Hashable, Sendable {
    /// From the request to the head of the answer.
    package let headTimeMax: Duration
    /// Bytes a second of the body while its reader waits for them, over `LinkLimits.bodyRateWindow`.
    package let bytesPerSecondMin: Int

    package init(headTimeMax: Duration, bytesPerSecondMin: Int) {
        self.headTimeMax = headTimeMax
        self.bytesPerSecondMin = bytesPerSecondMin
    }
}
