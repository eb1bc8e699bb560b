// The RPC runtime with the calls of the mesh protocol.
package import RPC

extension CallTarget {
    /// Everything that nodes and coordinators ask of each other.
    package static let all: [CallTarget] = NodeService.targets + BuildWatcher.targets + SlotTaker.targets
}

extension MeshSystem {
    /// A system that serves and calls `CallTarget.all`.
    package convenience init(
        name: String, clock: MeshClock, limits: CallLimits = CallLimits(),
        refused: @escaping @Sendable (_ peer: PeerIdentity, _ reason: String) -> Void = { _, _ in }
    ) {
        self.init(name: name, clock: clock, limits: limits, targets: CallTarget.all, refused: refused)
    }
}
