// How long to wait before a request or a transfer is repeated, and when to stop: values without a clock.
package import HTTPTypes

package struct RetryPlan: Sendable {
    package enum Outcome: Sendable {
        /// 429, with its headers.
        case rateLimited(HTTPFields)
        /// 503; `retryAfter` as the server said.
        case toldToWait(retryAfter: Duration?)
        /// Another 5xx, or a connection that was not made or was lost.
        case failed

        /// Nil for a status that says the same however often one asks.
        package init?(status: Int, _ headers: HTTPFields) {
            switch status {
            case 429: self = .rateLimited(headers)
            case 503: self = .toldToWait(retryAfter: RetryAfter.duration(headers))
            case 500, 502, 504: self = .failed
            default: return nil
            }
        }

        package var retryAfter: Duration? {
            switch self {
            case .rateLimited(let headers): RetryAfter.duration(headers)
            case .toldToWait(let duration): duration
            case .failed: nil
            }
        }
    }

    private let attemptsMax: Int
    private let waitMax: Duration
    private var failures = 0
    private var rounds = 0
    private var waited = Duration.zero

    /// The first delay; each is twice the one before, up to the greatest.
    package static let delayFirst = Duration.milliseconds(500)
    package static let delayMax = Duration.seconds(30)

    /// The limits are those of `RetryPolicy`.
    package init(attemptsMax: Int, waitMax: Duration) {
        self.attemptsMax = attemptsMax
        self.waitMax = waitMax
    }

    /// The next delay; nil to give up. `jitter` is from 0 up to 1.
    package mutating func delay(after outcome: Outcome, jitter: Double) -> Duration? {
        rounds += 1
        let usual = Self.backoff(round: rounds, upTo: Self.delayMax, jitter: jitter)
        switch outcome {
        case .failed:
            failures += 1
            return failures < attemptsMax ? usual : nil
        case .rateLimited, .toldToWait:
            // Never less than the back-off: "Retry-After: 0" for ever has to come to an end, too.
            let delay = max(outcome.retryAfter ?? .zero, usual)
            guard waited + delay <= waitMax else { return nil }
            waited += delay
            return delay
        }
    }

    /// - Parameter round: from 1.
    package static func backoff(round: Int, upTo greatest: Duration, jitter: Double) -> Duration {
        let doubled = delayFirst * (1 << min(round - 1, 10))
        return min(doubled, greatest) * (0.5 + 0.5 * min(max(jitter, 0), 1))
    }
}
