// Which registries are waited for while they are unavailable, since when, and what the user is told about it.
import HTTPClient
import Synchronization

/// Only a registry that is published to is waited for, and only if its address is known to be right: a typo fails at once.
/// All requests to it share one timeout, which starts anew when it answers.
final class Outages: Sendable {
    /// The failures of one request.
    struct Failures {
        fileprivate var count = 0
        /// Kept when other requests succeed: a gateway may time out on this one alone, for ever.
        fileprivate var start: Duration?
        fileprivate var isAnnounced = false
    }

    private struct Host {
        var timeout: Duration?
        var wasUsedBefore: [@Sendable () -> Bool] = []
        var hasAnswered = false
        var start: Duration?
        var isAnnounced = false
    }

    /// A shorter timeout would fail on a single dropped connection.
    static let timeoutMin = Duration.seconds(5)
    private static let delayMax = Duration.seconds(4)
    private static let failuresBeforeWarning = 3

    private let configuration: RegistryConfiguration
    private let hosts = Mutex<[String: Host]>([:])

    init(_ configuration: RegistryConfiguration) { self.configuration = configuration }

    func register(_ host: String, timeout: Duration, wasUsedBefore: @escaping @Sendable () -> Bool) {
        hosts.withLock {
            $0[host, default: Host()].timeout = max(timeout, Self.timeoutMin)
            $0[host]?.wasUsedBefore.append(wasUsedBefore)
        }
    }

    func noteAnswer(of host: String) {
        let announced: Duration? = hosts.withLock { hosts in
            let before = hosts[host, default: Host()]
            hosts[host] = Host(timeout: before.timeout, hasAnswered: true)
            return before.isAnnounced ? before.start : nil
        }
        guard let announced else { return }
        let seconds = (configuration.timing.now() - announced).components.seconds
        configuration.warn("the registry \(host) is available again after \(seconds) s")
    }

    /// The delay before the next attempt; nil when `error` is not waited out. Throws when the timeout is over.
    ///
    /// - Parameter sent: when the attempt began.
    func delay(
        after error: RegistryError, of host: String, sent: Duration, retryAfter: Duration? = nil,
        _ failures: inout Failures
    ) throws(RegistryError) -> Duration? {
        guard error.isOutage, let known = hosts.withLock({ $0[host] }), let timeout = known.timeout,
            // A TLS failure at the first contact is a missing flag or CA.
            known.hasAnswered || (!error.isTLSFailure && known.wasUsedBefore.contains { $0() })
        else { return nil }
        failures.count += 1
        let isLong =
            failures.count >= Self.failuresBeforeWarning
            || configuration.timing.now() - sent + (retryAfter ?? .zero) >= Self.timeoutMin
        let (start, isNews) = hosts.withLock { hosts in
            var state = hosts[host] ?? known
            let isNews = isLong && !failures.isAnnounced && !state.isAnnounced
            let start = state.start ?? sent
            state.start = start
            state.isAnnounced = state.isAnnounced || isNews
            hosts[host] = state
            return (min(failures.start ?? start, start), isNews)
        }
        failures.start = start
        failures.isAnnounced = failures.isAnnounced || isLong
        let left = start + timeout - configuration.timing.now()
        let seconds = timeout.components.seconds
        guard left > .zero else {
            var error = error
            error.advice =
                "Timed out after \(seconds) s (--publish-timeout); built stages are cached, and the next build "
                + "publishes them."
            throw error
        }
        if isNews {
            let cause = error.reason + (error.status.map { " (HTTP \($0))" } ?? "")
            configuration.warn(
                "the registry \(host) is unavailable; retrying for up to \(seconds) s (--publish-timeout): \(cause)")
        }
        let backoff = RetryPlan.backoff(round: failures.count, upTo: Self.delayMax, jitter: configuration.jitter())
        return min(max(backoff, retryAfter ?? .zero), left)
    }
}
