// Nodes as a coordinator sees them: they come with a way to their worker, and go.
package import Digests
import Images
package import Scheduling
package import Stages

/// A node that takes work from now on; said again, its capacity changed, or what others have it do.
package struct NodeArrival: Sendable {
    package let id: Scheduler.NodeID
    /// As people know it; empty for the coordinator's own process.
    package let name: String
    package var capacity: Scheduler.NodeCapacity
    package let worker: any WorkerLink
    /// Nil stands for the client's platform alone.
    package var platforms: PlatformSupport?

    package init(
        id: Scheduler.NodeID, name: String, capacity: Scheduler.NodeCapacity, worker: any WorkerLink,
        platforms: PlatformSupport? = nil
    ) {
        self.id = id
        self.name = name
        self.capacity = capacity
        self.worker = worker
        self.platforms = platforms
    }

    /// False for a node without slots, and for a client that only publishes or only runs stages with a `fromPath`. True for
    /// a client that stands by for the platforms that no node runs.
    package var takesWork: Bool {
        capacity.sharesWork || capacity.run > 0 && capacity.isPlatformFallback
    }
}

extension [NodeArrival] {
    var clientPlatform: Platform? { first { $0.id == BuildMachine.ownNode }?.platforms?.host }
}

package enum NodeChange: Sendable {
    case joined(NodeArrival)
    /// `reason` for people.
    case left(Scheduler.NodeID, Scheduler.Departure, reason: String)
    /// The node is about to leave, and another one has its layers.
    case handedOver(Scheduler.NodeID, to: Scheduler.NodeID)
    case offered(SlotOffer)
}

/// A node that does not answer has no cached steps.
extension NodeArrival: StepSource {
    package func candidates(for keys: [StageDigest], by scope: StepScope) async -> [StepCandidate] {
        let records = (try? await worker.remembered(keys)) ?? [:]
        let place: StepCandidate.Place = id == BuildMachine.ownNode ? .store : .node(id)
        return keys.compactMap { key in records[key].map { StepCandidate($0, as: key, at: place, by: scope) } }
    }
}

extension StepCandidate {
    /// The node that supplies the layer. The coordinator's own fetches those of remote caches.
    var node: Scheduler.NodeID { if case .node(let node) = place { node } else { BuildMachine.ownNode } }
}

/// A stage ran out of memory although it had all that its node has for stages.
package struct NodeTooSmall: Error, CustomStringConvertible {
    package let description: String
    /// Bytes.
    package let memory: Int64

    package init(_ description: String, memory: Int64) {
        self.description = description
        self.memory = memory
    }
}

/// A node that could not be reached.
package protocol UnreachedNode: Error {
    /// Nobody listens where it was: it did not only fall silent.
    var isAbsent: Bool { get }
}

/// A node did not take an order, or gave it back.
package protocol RefusedRequest: Error {}
