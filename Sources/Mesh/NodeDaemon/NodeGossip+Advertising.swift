// Advertises what enters a node's store and what leaves it.
import BlobExchange
import BlobStore
import Gossip
import Linux
import Logging
import NodeState
import Tasks

extension NodeGossip {
    /// The time between two polls of the store. It is longer after a slow poll, as when events were lost.
    private static let storeInterval = Duration.milliseconds(500)
    private static let storePausesPerLook = 10

    /// Tells the mesh what the store holds, and keeps the list of peers current. Runs until it is cancelled.
    func advertise(_ store: Store, to view: MeshView, on threads: BlockingThreads, _ logger: Logger) async {
        let watch = StoreWatch(store)
        var met: [Holdings.Peer] = []
        var isFailing = false
        repeat {
            let begun = ContinuousClock.now
            do {
                let news = try await withTaskExecutorPreference(threads) { try watch.news() }
                await availability.note(
                    held: news.held.map { HeldDigest($0) }, dropped: news.dropped.map { HeldDigest($0) })
                isFailing = false
            } catch {
                if !isFailing { logger.error("cannot advertise this node's content", metadata: ["reason": "\(error)"]) }
                isFailing = true
            }
            let peers = view.peers
            if peers != met { await availability.meet(peers) }
            met = peers
            let pause = begun.duration(to: .now) * Self.storePausesPerLook
            if pause > Self.storeInterval { try? await Task.sleep(for: pause) }
        } while await Ticks.next(Self.storeInterval)
    }
}
