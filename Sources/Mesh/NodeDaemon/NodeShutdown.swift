// Stops a node: it finishes running stages, hands steps and cache mounts to peers, and waits for downloads.
import BlobExchange
import Gossip
import MeshProtocol
import NodeState
import PeerConnections
import RPC
import RemoteExecution
import Settings
import Transport

struct NodeShutdown {
    /// The time between two checks for running stages and downloads.
    private static let endInterval = Duration.milliseconds(100)
    /// Downloads count as over after this pause: a peer that fetches a chain unpacks one layer before it requests the next.
    private static let quietTime = Duration.seconds(2)
    /// The time for a few rounds of gossip to announce that the node leaves.
    private static let goodbyeTime = Duration.seconds(1)
    /// The time that responses in progress get to finish.
    private static let answerTime = Duration.seconds(2)

    /// The last results get this time to reach a peer, however little is left of `drainTimeout`.
    private static let handoverTimeMin = Duration.seconds(10)

    private let host: NodeHost
    private let links: PeerLinks
    private let view: MeshView
    private let gossip: NodeGossip
    private let blobs: BlobService
    private let caches: CacheMountExchange
    private let drainTimeout: Duration

    init(of node: NodeProcess) {
        host = node.execution.host
        links = node.peering.links
        view = node.peering.view
        gossip = node.peering.gossip
        blobs = node.transfers.blobs
        caches = node.execution.caches
        drainTimeout = node.settings.drainTimeout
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

    private func drain(until deadline: ContinuousClock.Instant) async {
        await finishAndHandOver(until: deadline)
        let left = max(ContinuousClock.now.duration(to: deadline), Self.answerTime)
        async let mounts: Void = caches.handOver(within: left)
        await handover.saveRecentSteps(to: view.nearest, until: .now + left)
        await mounts
        while isNeeded, ContinuousClock.now < deadline { try? await Task.sleep(for: Self.endInterval) }
    }

    /// The shutdown takes at most `drainTimeout`, plus 20 s for the handover and for leaving the mesh.
    func run(closing listeners: NodeListeners, drains: Bool) async {
        host.drainState.end("it is shutting down")
        let deadline = ContinuousClock.now.advanced(by: drains ? drainTimeout : .zero)
        if drains { await drain(until: deadline) }
        gossip.member.tell(.leave)
        try? await Task.sleep(for: Self.goodbyeTime)
        links.system.leave("it is shutting down")
        // Image pulls get the remaining time.
        let rest = max(ContinuousClock.now.duration(to: deadline), Self.answerTime)
        async let pulls: Void = listeners.registry.drain(within: rest)
        await listeners.peers.drain(within: Self.answerTime)
        await pulls
        await listeners.locks?.drain(within: Self.answerTime)
        await listeners.metrics?.drain(within: Self.answerTime)
    }
}
