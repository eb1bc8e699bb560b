// The time of this host.
import FoundationEssentials

package enum Clock {
    /// Unix seconds.
    package static var seconds: Int64 { Int64(Date().timeIntervalSince1970) }

    /// Unix milliseconds.
    @Sendable package static func milliseconds() -> Int64 { Int64(Date().timeIntervalSince1970 * 1_000) }

    /// RFC 3339, UTC.
    package static func text(_ seconds: Int64) -> String {
        Date(timeIntervalSince1970: Double(seconds)).formatted(.iso8601)
    }
}
