// How a node ends: it takes nothing new, and goes when what it makes is made and what others take of it is taken.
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

    struct Listeners {
        let peers: Listener
        let registry: Listener
        let locks: Listener?
        let metrics: Listener?

        var all: [Listener] { [peers, registry] + [locks, metrics].compactMap(\.self) }
    }

    private var isNeeded: Bool { host.card().running > 0 || !blobs.given.isQuiet(for: Self.quietTime) }

    /// At most `drainTimeout`, and some seconds for goodbyes.
    func end(_ listeners: Listeners) async {
        host.end("it is shutting down")
        let deadline = ContinuousClock.now.advanced(by: settings.drainTimeout)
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
