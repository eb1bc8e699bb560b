// What a call to another node can throw: the link's failures, never the outcome of the work.

/// The link ended before the answer came. The call may have been carried out: calls are idempotent, so ask again.
package struct LinkLost: Error, Hashable, Sendable, CustomStringConvertible {
    package let peer: String
    package let reason: String

    package init(peer: String, reason: String) {
        self.peer = peer
        self.reason = reason
    }

    package var description: String { "no connection to \(peer): \(reason)" }
}

package enum CallError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The peer runs as many calls of this link as it takes at once, or as many wait for it here.
    case busy(peer: String)
    /// No answer within the time that the call had.
    case late(peer: String, target: String)
    /// The peer doesn't let its caller do this, or doesn't know what it is.
    case refused(peer: String, reason: String)
    /// What was called threw.
    case failed(peer: String, message: String)
    /// An argument or a result that isn't what it should be, or too large.
    case unreadable(peer: String, reason: String)
    /// The function isn't in the table of targets: a mistake in this program.
    case unlisted(target: String)

    package var description: String {
        switch self {
        case .busy(let peer): "\(peer) is busy"
        case .late(let peer, let target): "RPC \(target) to \(peer) timed out"
        case .refused(let peer, let reason): "\(peer) refused: \(reason)"
        // The peer sends its error as text.
        case .failed(let peer, "\(CancellationError())"): "\(peer) cancelled the request"
        case .failed(let peer, let message): "\(peer) failed: \(message)"
        case .unreadable(let peer, let reason): "malformed RPC message to or from \(peer): \(reason)"
        case .unlisted(let target): "unknown RPC: \(target)"
        }
    }

    /// Whether the same call may well succeed a little later, or elsewhere.
    package var isRetryable: Bool {
        switch self {
        case .busy, .late: true
        case .refused, .failed, .unreadable, .unlisted: false
        }
    }
}
