// Who was refused by a listener, and why: all are counted, and the first of each kind are told to the log.
package import Logging
import Synchronization

/// Whoever is refused decides how often that happens: so the log hears of each reason a few times, and then now and then how
/// many more there were.
package final class Refusals: Sendable {
    package enum Reason: String, CaseIterable, Sendable {
        /// None was shown.
        case certificateMissing = "no_certificate"
        /// Its time is over, or has not come.
        case certificateExpired = "expired_certificate"
        /// Another authority signed it, or it is none of a mesh.
        case certificateForeign = "foreign_certificate"
        case handshakeFailed = "handshake"
        case denied = "denied"
        /// The caller has another version of the mesh protocol.
        case version = "version"
        /// A join token that was never issued, or was revoked.
        case tokenUnknown = "unknown_token"
        case tokenUsedUp = "used_token"
        case tokenExpired = "expired_token"
        /// A join token that pins another CA.
        case tokenForeign = "foreign_token"
        /// An OIDC token that is invalid, or that no rule accepts.
        case login = "login"
        /// A client asked for what only nodes may.
        case role = "role"
        /// Wrong credentials, or some that do not give the right.
        case rights = "rights"
        /// A path or name that nothing here can have.
        case name = "name"
        /// A body that is not what was said of it: another length, other bytes, more than is taken.
        case body = "body"
        /// Too many frames, resets or fields.
        case flood = "flood"
        /// What makes no sense in the protocol.
        case nonsense = "nonsense"
        /// Too slow with a handshake, a head or a body, in sending or in taking.
        case slowness = "slow"
        /// No sign of life.
        case silence = "silent"
        /// One connection or request too many.
        case crowd = "crowd"

        /// By the name of a limit that was exceeded.
        init(limit: String) {
            self =
                switch limit {
                case "requestBodyBytesMax": .body
                case "silenceTimeMax": .silence
                case "handshakeTimeMax", "headTimeMax", "bodyBytesPerSecondMin", "sendStallTimeMax": .slowness
                default: .flood
                }
        }
    }

    private struct Told {
        var count = 0
        /// Since when lines are counted, and how many there were.
        var since: ContinuousClock.Instant
        var lines = 0
        /// Refusals without a line.
        var untold = 0
    }

    /// Lines of one reason within `interval`.
    static let linesMax = 5
    static let interval = Duration.seconds(60)

    private let listener: String
    private let logger: Logger
    private let now: @Sendable () -> ContinuousClock.Instant
    private let told = Mutex<[Reason: Told]>([:])

    /// - Parameter listener: its name in the log.
    package init(
        at listener: String, logger: Logger, now: @escaping @Sendable () -> ContinuousClock.Instant = { .now }
    ) {
        self.listener = listener
        self.logger = logger
        self.now = now
    }

    /// Since the beginning; every reason has a number.
    package var counts: [Reason: Int] {
        told.withLock { told in
            Dictionary(uniqueKeysWithValues: Reason.allCases.map { ($0, told[$0]?.count ?? 0) })
        }
    }

    /// - Parameters:
    ///   - peer: its address, or its name where that is known.
    ///   - words: what exactly it was.
    package func note(_ reason: Reason, of peer: String, _ words: String) {
        let now = now()
        let untold = told.withLock { told -> Int? in
            var entry = told[reason] ?? Told(since: now)
            defer { told[reason] = entry }
            entry.count += 1
            if entry.since.duration(to: now) >= Self.interval {
                entry.since = now
                entry.lines = 0
            }
            guard entry.lines < Self.linesMax else {
                entry.untold += 1
                return nil
            }
            entry.lines += 1
            defer { entry.untold = 0 }
            return entry.untold
        }
        guard let untold else { return }
        var metadata: Logger.Metadata = [
            "listener": "\(listener)", "kind": "\(reason.rawValue)", "peer": "\(peer)", "reason": "\(words)",
        ]
        if untold > 0 { metadata["unsaid"] = "\(untold)" }
        logger.warning("a peer was refused", metadata: metadata)
    }
}
