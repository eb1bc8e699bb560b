// Retry-After (RFC 9110 §10.2.3).
import HTTPMessages
import NIOHTTP1

enum RetryAfter {
    /// Seconds, or a date against the answer's own `Date`: no clock of ours is involved.
    static func duration(_ headers: HTTPHeaders) -> Duration? {
        guard let text = headers.first(name: "Retry-After")?.prefix(64) else { return nil }
        if let seconds = Int64(text), seconds >= 0 { return .seconds(min(seconds, 1 << 32)) }
        guard let then = HTTPDate.seconds(text), let now = headers.first(name: "Date").flatMap(HTTPDate.seconds) else {
            return nil
        }
        return .seconds(max(0, then - now))
    }
}
