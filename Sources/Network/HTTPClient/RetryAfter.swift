// Retry-After (RFC 9110 §10.2.3).
import HTTPMessages
package import HTTPTypes

package enum RetryAfter {
    /// Seconds, or a date against the answer's own `Date`: no clock of ours is involved.
    package static func duration(_ headers: HTTPFields) -> Duration? {
        guard let text = headers[values: .retryAfter].first?.prefix(64) else { return nil }
        if let seconds = Int64(text), seconds >= 0 { return .seconds(min(seconds, 1 << 32)) }
        guard let then = HTTPDate.seconds(text), let now = headers[values: .date].first.flatMap(HTTPDate.seconds) else {
            return nil
        }
        return .seconds(max(0, then - now))
    }
}
