// A host that is cut off from all nodes at once was away itself: its links are made again, and nobody hears that they ended.
import MeshProtocol
import NodeState
import RPC
import Synchronization
import Tasks

extension PeerLinks {
    /// A link may break while both of its ends are well.
    private static let accidentTime = Duration.seconds(1)
    /// The same where a relay may be what broke: a load balancer takes a while to drop it. A relay that works says at
    /// once that a node is gone.
    private static let relayAccidentTime = Duration.seconds(15)
    /// When one node is reached again, the others are so a little later: their next packet is on its way.
    private static let followTimeMax = Duration.seconds(3)
    /// Between two tries, and between two looks at the others.
    private static let pause = Duration.milliseconds(250)
    /// For another node to say something.
    private static let signTimeMax = Duration.seconds(2)
    /// Other nodes that are asked for that.
    private static let askedMax = 4

    /// Times that whoever asks a node for something asks again because the link broke.
    package static let returnsMax = 10
    /// Until the end of a link is known everywhere: who asks for its node then waits while that is looked for.
    package static let noticeTime = Duration.milliseconds(100)

    /// Whether there is a link to the address again before it is clear that its node is gone. Whoever asks for the node
    /// meanwhile waits.
    func comesBack(_ dialled: Dialled) async -> Bool {
        let (address, lostAt) = (dialled.address, ContinuousClock.now)
        // One that never was up is nobody's loss.
        guard absenceMax > .zero, state.withLock({ $0.calls[address]?.connection === dialled.connection }) else {
            return false
        }
        let isBack = try? await gate.run(address) {
            forget(dialled)
            if state.withLock({ $0.calls[address] != nil }) { return true }
            return await withTaskGroup(of: Bool.self) { group in
                group.addTask { await self.dialAgain(address) }
                group.addTask {
                    try? await Task.sleep(
                        for: self.router.isIndirect(address) ? Self.relayAccidentTime : Self.accidentTime)
                    await self.waitWhileAway(since: lostAt)
                    return false
                }
                defer { group.cancelAll() }
                return await group.next() ?? false
            }
        }
        return isBack ?? false
    }

    /// False when nobody listens there any more, or somebody does and wants no link.
    private func dialAgain(_ address: PeerAddress) async -> Bool {
        while !Task.isCancelled {
            if (try? await dial(address, since: failedDials(address))) != nil { return true }
            guard let failure = state.withLock({ $0.failures[address] }), !failure.last.isAbsent else { return false }
            try? await Task.sleep(for: Self.pause)
        }
        return false
    }

    /// Returns when the node is missing, and not this host; after `absenceMax` nobody can tell.
    private func waitWhileAway(since lostAt: ContinuousClock.Instant) async {
        while !Task.isCancelled, lostAt.duration(to: .now) < absenceMax {
            let others = state.withLock { Array($0.calls.values) }
            if await isAnyThere(others.filter { $0.madeAt < lostAt }) { return }
            let returned = others.map(\.madeAt).filter { $0 >= lostAt }.min()
            if let returned, returned.duration(to: .now) > Self.followTimeMax { return }
            try? await Task.sleep(for: Self.pause)
        }
    }

    /// Whether one of them answers: a link that is dead is not known to be for some seconds.
    private func isAnyThere(_ others: [Linked]) async -> Bool {
        let asked = others.prefix(Self.askedMax).map(\.name)
        let answer = try? await firstAnswer(of: asked) { [system] name in
            try await CallTimeout.$current.withValue(Self.signTimeMax) {
                try await NodeDesk.at(name, from: system).card()
            }
        }
        return answer?.value != nil
    }
}
