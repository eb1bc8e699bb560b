// The RPC runtime with the calls of the mesh protocol.
package import RPC
import Stages

extension CallTarget {
    /// Everything that nodes and coordinators ask of each other.
    package static let all: [CallTarget] = NodeService.targets + BuildWatcher.targets + SlotTaker.targets
}

extension MeshSystem {
    /// A system that serves and calls `CallTarget.all`.
    ///
    /// - Parameter protocols: nil for the versions that this program speaks; only tests speak others.
    package convenience init(
        name: String, program: String, clock: MeshClock, limits: CallLimits = CallLimits(),
        protocols: ClosedRange<UInt32>? = nil,
        refused: @escaping @Sendable (_ peer: PeerIdentity, _ reason: String) -> Void = { _, _ in }
    ) {
        self.init(
            name: name, program: program, clock: clock, limits: limits, targets: CallTarget.all,
            protocols: protocols ?? ProtocolVersion.oldest...ProtocolVersion.current,
            refused: refused)
    }
}
