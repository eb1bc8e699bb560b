// How a node ends: it finishes its running stages, hands its steps and cache mounts to peers, and waits for downloads.
import BlobExchange
import Gossip
import MeshProtocol
import NodeState
import PeerConnections
import RPC
import RemoteExecution
import Settings
import Transport

extension NodeProcess {
    /// Between two looks at whether there is still something to wait for.
    private static let endInterval = Duration.milliseconds(100)
    /// Nobody took anything for so long: who fetches a chain of layers unpacks one before it asks for the next.
    private static let quietTime = Duration.seconds(2)
    /// Some rounds of gossip spread that the node leaves.
    private static let goodbyeTime = Duration.seconds(1)
    /// What is left to answers that are under way.
    private static let answerTime = Duration.seconds(2)

    /// For the last results, however little is left of `drainTimeout`.
    private static let handoverTimeMin = Duration.seconds(10)

    struct Listeners {
        let peers: Listener
        let registry: Listener
        let locks: Listener?
        var metrics: Listener?
        var dashboard: Listener?

        var all: [Listener] { [peers, registry] + [locks, metrics, dashboard].compactMap(\.self) }
    }

    private var isNeeded: Bool { host.card().running > 0 || !blobs.given.isQuiet(for: Self.quietTime) }

    private var handover: Handover { Handover(of: host, over: links) }

    /// Results that are ready are copied while the last stages run.
    private func finishAndHandOver(until deadline: ContinuousClock.Instant) async {
        let first = await handover.sendResultsInUse(to: view.nearest, until: deadline, isFinal: false)
        while host.card().running > 0, ContinuousClock.now < deadline { try? await Task.sleep(for: Self.endInterval) }
        let peers = [first].compactMap(\.self) + view.nearest.filter { $0.name != first?.name }
        let limit = max(deadline, .now.advanced(by: Self.handoverTimeMin))
        guard let successor = await handover.sendResultsInUse(to: peers, until: limit, isFinal: true) else { return }
        await handover.announce(successor: successor.name)
    }

    /// At most `drainTimeout`, and 20 s for the handover and goodbyes.
    func end(_ listeners: Listeners) async {
        host.end("it is shutting down")
        let deadline = ContinuousClock.now.advanced(by: settings.drainTimeout)
        await finishAndHandOver(until: deadline)
        let left = max(ContinuousClock.now.duration(to: deadline), Self.answerTime)
        async let mounts: Void = caches.handOver(within: left)
        await handover.saveRecentSteps(to: view.nearest, until: .now + left)
        await mounts
        while isNeeded, ContinuousClock.now < deadline { try? await Task.sleep(for: Self.endInterval) }
        gossip.member.tell(.leave)
        try? await Task.sleep(for: Self.goodbyeTime)
        links.system.leave("it is shutting down")
        // Who pulls an image has the rest of the time.
        let rest = max(ContinuousClock.now.duration(to: deadline), Self.answerTime)
        async let pulls: Void = listeners.registry.drain(within: rest)
        await listeners.peers.drain(within: Self.answerTime)
        await pulls
        await listeners.locks?.drain(within: Self.answerTime)
        await listeners.metrics?.drain(within: Self.answerTime)
    }
}
