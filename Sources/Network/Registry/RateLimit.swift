// What a response says about an exceeded rate limit, and how long one request waits for it: values without a clock.
import HTTPClient
import HTTPMessages
package import HTTPTypes

package struct RateLimit: Sendable {
    /// For messages: `primary rate limit (5000 requests)`.
    let name: String
    /// Seconds from the response; nil when it names no reset.
    let secondsToReset: Int64?
    /// The first delay without a reset, if the service prescribes one.
    let firstDelay: Duration?

    /// A larger number is a Unix time, and no count of seconds. Docker Hub sends one even in Retry-After.
    private static let unixTimeMin: Int64 = 1_000_000_000

    /// - Parameter now: Unix milliseconds, for a response without a `Date`.
    package init(_ name: String, _ headers: HTTPFields, now: Int64, firstDelay: Duration? = nil) {
        // GitHub describes the primary limit in every response, also when another limit was exceeded.
        let quota = Self.isQuotaUsed(headers) ? headers : [:]
        self.name = name + (Self.number("ratelimit-limit", quota).map { " (\($0) requests)" } ?? "")
        self.firstDelay = firstDelay
        let sent = headers[values: .date].first.flatMap(HTTPDate.seconds) ?? now / 1_000
        let reset = Self.number("ratelimit-reset", quota)
        let named = RetryAfter.duration(headers)?.components.seconds ?? Self.number("retry-after", headers) ?? reset
        secondsToReset = named.map { $0 < Self.unixTimeMin ? $0 : max(0, $0 - sent) }
    }

    package static func isQuotaUsed(_ headers: HTTPFields) -> Bool { number("ratelimit-remaining", headers) == 0 }

    /// Of the header with or without `x-`. Docker Hub's registry appends the window: `100;w=21600`.
    private static func number(_ name: String, _ headers: HTTPFields) -> Int64? {
        let field = headers.first { [name, "x-" + name].contains($0.name.canonicalName) }
        return field.flatMap { UInt32($0.value.prefix { $0 != ";" }) }.map { Int64($0) }
    }
}

/// The delays of one request.
struct RateLimitPlan {
    private var rounds = 0
    private var waited = Duration.zero

    /// Nil when the delays would exceed `timeout`.
    mutating func delay(for limit: RateLimit, timeout: Duration, jitter: Double) -> Duration? {
        rounds += 1
        // A reset that is always in the past must run into the timeout, too.
        var delay = RetryPlan.backoff(round: rounds, upTo: RetryPlan.delayMax, jitter: jitter)
        if let seconds = limit.secondsToReset {
            delay = max(delay, .seconds(seconds))
        } else if let first = limit.firstDelay {
            delay = first * (1 << min(rounds - 1, 10))
        }
        waited += delay
        return waited <= timeout ? delay : nil
    }
}
