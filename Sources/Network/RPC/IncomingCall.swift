// Who asked for what runs now, and until when.
import Synchronization

/// Known to everything that runs for a call of another node, in its task and the children of that.
package struct IncomingCall: Sendable {
    /// Nil in what nobody called from outside.
    @TaskLocal package static var current: IncomingCall?

    package let peer: PeerIdentity
    /// On the clock of the system.
    let deadline: Duration
    /// Calls back to the peer go over the link that it called on.
    let session: LinkSession
    /// On its link.
    let id: UInt64

    /// When it is cancelled: whether only its link ended it. Its caller did not want that, and may come back.
    /// Never for a caller that is denied.
    package var isCutOff: Bool { session.clock.now() < deadline && session.isCutOff(id) }

    package var isDenied: Bool { session.isDenied() }

    /// The time since its link ended; nil while it is up.
    package var disconnectedFor: Duration? { session.state.withLock { $0.endedAt }.map { session.clock.now() - $0 } }

    /// When its link was made, on the clock of the system.
    package var linkedAt: Duration { session.madeAt }
}

package enum CallTimeout {
    /// How long calls made here may take, in place of their target's own time.
    @TaskLocal package static var current: Duration?
}
