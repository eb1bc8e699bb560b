// Restores links that broke while their node was still there.
import MeshProtocol
import NodeState
import RPC
import Tasks

/// `LinkRecovery` dials a broken link again until it is clear that its node is gone. A host that lost all its nodes at
/// once was offline itself, so it keeps dialling for up to `absenceMax`.
struct LinkRecovery {
    /// A link may break while both of its ends are healthy, so it is dialled again for this long.
    private static let accidentTime = Duration.seconds(1)
    /// This time applies where a relay may have failed: a load balancer takes a while to drop it. A relay that works says at
    /// once that a node is gone.
    private static let relayAccidentTime = Duration.seconds(15)
    /// When one node is reached again, the others are so a little later: their next packet is on its way.
    private static let followTimeMax = Duration.seconds(3)
    /// This is the pause between two checks of the other links.
    private static let pause = Duration.milliseconds(250)
    /// This is the timeout for the answer of another node.
    private static let signTimeMax = Duration.seconds(2)
    /// At most this many other nodes are asked.
    private static let askedMax = 4

    let table: LinkTable
    let dialer: LinkDialer
    let gate: SingleFlight<PeerAddress>
    let system: MeshSystem
    let absenceMax: Duration

    /// Returns whether the address has a link again. It holds `gate` meanwhile, so callers that ask for the node wait.
    func comesBack(_ dialled: LinkDialer.Dialled) async -> Bool {
        let address = dialled.address
        let lostAt = ContinuousClock.now
        // A link that never came up is not recovered.
        guard absenceMax > .zero, table.link(at: address)?.connection === dialled.connection else { return false }
        let isBack = try? await gate.run(address) {
            table.remove(dialled)
            if table.link(at: address) != nil { return true }
            return await withTaskGroup(of: Bool.self) { group in
                group.addTask { await dialer.dialAgain(address) }
                group.addTask {
                    try? await Task.sleep(
                        for: dialer.router.isIndirect(address) ? Self.relayAccidentTime : Self.accidentTime)
                    await waitWhileAway(since: lostAt)
                    return false
                }
                defer { group.cancelAll() }
                return await group.next() ?? false
            }
        }
        return isBack ?? false
    }

    /// Returns when the node is missing, and not this host; after `absenceMax` nobody can tell.
    private func waitWhileAway(since lostAt: ContinuousClock.Instant) async {
        while !Task.isCancelled, lostAt.duration(to: .now) < absenceMax {
            let others = table.links
            if await isAnyThere(others.filter { $0.madeAt < lostAt }) { return }
            let returned = others.map(\.madeAt).filter { $0 >= lostAt }.min()
            if let returned, returned.duration(to: .now) > Self.followTimeMax { return }
            try? await Task.sleep(for: Self.pause)
        }
    }

    /// Returns whether one of the nodes answers: a dead link looks open for some seconds.
    private func isAnyThere(_ others: [LinkTable.Linked]) async -> Bool {
        let asked = others.prefix(Self.askedMax).map(\.name)
        let answer = try? await firstAnswer(of: asked) { [system] name in
            try await CallTimeout.$current.withValue(Self.signTimeMax) {
                try await NodeService.at(name, from: system).card()
            }
        }
        return answer?.value != nil
    }
}
