// Keeps a document the same on all peers: a change is pushed at once, and a periodic exchange repairs what was lost.
package import NodeState

package struct AntiEntropy: Sendable {
    /// Between two exchanges of one node, each with another peer.
    private static let interval = Duration.seconds(5)
    private static let meetingInterval = Duration.milliseconds(200)
    /// Peers that a change is pushed to; each of them pushes it to as many.
    private static let fanOut = 16

    private let nodes: @Sendable () -> [PeerAddress]
    private let exchange: @Sendable (PeerAddress) async -> Void

    /// - Parameter exchange: leaves both sides with the newest document.
    package init(
        nodes: @escaping @Sendable () -> [PeerAddress], exchange: @escaping @Sendable (PeerAddress) async -> Void
    ) {
        self.nodes = nodes
        self.exchange = exchange
    }

    /// Runs until the task is cancelled.
    /// - Parameter subscribe: arranges that its argument is called after each change of the document.
    package func run(subscribe: (@escaping @Sendable () -> Void) -> Void) async {
        let (changes, sender) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        subscribe { sender.yield() }
        await withDiscardingTaskGroup { group in
            group.addTask {
                // A node that was down or restored catches up as soon as it has met a peer.
                if nodes().isEmpty {
                    while nodes().isEmpty, (try? await Task.sleep(for: Self.meetingInterval)) != nil {}
                    sender.yield()
                }
                while (try? await Task.sleep(for: Self.interval)) != nil {
                    if let node = nodes().randomElement() { await exchange(node) }
                }
                sender.finish()
            }
            for await _ in changes { await exchange(withAll: Array(nodes().shuffled().prefix(Self.fanOut))) }
        }
    }

    /// Returns when all have answered, or after a timeout.
    func exchange(withAll nodes: [PeerAddress]) async {
        await withTaskGroup(of: Bool.self) { group in
            for node in nodes {
                group.addTask {
                    await exchange(node)
                    return true
                }
            }
            group.addTask {
                try? await Task.sleep(for: PeerTimeouts.questionTimeMax)
                return false
            }
            var left = nodes.count
            while left > 0, let isAnswer = await group.next(), isAnswer { left -= 1 }
            group.cancelAll()
        }
    }
}
