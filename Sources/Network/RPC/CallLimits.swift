// What one link may cost, and how long it may be silent.

package struct CallLimits: Sendable {
    /// Calls of the peer that run at once; more are answered `busy`. The 1,024 builds of a server share one link.
    package var incomingCallsMax = 16_384
    /// Bytes of the arguments of those calls.
    package var incomingBytesMax = 256 << 20
    /// Bytes of messages that came in part, over all links of one peer: beyond, the link ends.
    package var unfinishedBytesMax = 1 << 30
    /// A peer that gives its call more time than that doesn't.
    package var callTimeMax = Duration.seconds(7 * 24 * 60 * 60)
    /// `MeshSystem.settle` does not wait for the cancellation of a call with less time left, such as a poll.
    package var briefCallTime = Duration.seconds(30)
    /// Own calls that wait for an answer; more fail with `busy`.
    package var outgoingCallsMax = 16_384
    /// A call that fails with `busy` has not run. With this pause it is repeated until its timeout; with nil it fails.
    package var busyRetryPause: Duration?
    /// Frames that wait for a peer that doesn't read: beyond, the link ends.
    package var waitingFramesMax = 65_536
    /// Until the peer has said hello.
    package var helloTimeout = Duration.seconds(10)
    /// After so long without another frame one is sent that says nothing.
    package var aliveInterval = Duration.seconds(5)
    /// A peer that says nothing for so long is gone.
    package var silenceMax = Duration.seconds(30)

    package init() {}
}

/// How a link ended.
package enum LinkEnd: Hashable, Sendable, CustomStringConvertible {
    /// The peer closed it without a word.
    case closed
    /// The peer said why it leaves.
    case goodbye(String)
    /// The link failed below.
    case broken(String)
    /// The two can't talk: versions or names don't fit.
    case unfit(String)
    /// The peer said what makes no sense.
    case violated(String)
    case silent(Duration)
    /// This side left.
    case left(String)

    /// Nobody said that it was wanted.
    package var isAccident: Bool {
        switch self {
        case .closed, .broken, .silent: true
        case .goodbye, .unfit, .violated, .left: false
        }
    }

    package var description: String {
        switch self {
        case .closed: "closed by the peer"
        case .goodbye(let reason): "the peer disconnected: \(reason)"
        case .broken(let reason): reason
        case .unfit(let reason): reason
        case .violated(let reason): "protocol violation by the peer: \(reason)"
        case .silent(let duration): "timed out: nothing received for \(duration)"
        case .left(let reason): "closed locally: \(reason)"
        }
    }
}
