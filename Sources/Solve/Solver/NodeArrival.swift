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
    /// Nil for a node that announces none: it is only given steps of the client's platform.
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

/// Steps that a node remembers.
package struct NodeMemory: Sendable {
    package let node: Scheduler.NodeID
    package let steps: [StageDigest: RememberedStep]

    package init(node: Scheduler.NodeID, steps: [StageDigest: RememberedStep]) {
        self.node = node
        self.steps = steps
    }
}

/// A stage ran out of memory although it had all that its node has for stages.
package struct NodeTooSmall: Error, CustomStringConvertible {
    package let description: String
    /// Bytes.
    package let memory: Int64

    package init(_ description: String, memory: Int64) { (self.description, self.memory) = (description, memory) }
}

/// A node that could not be reached.
package protocol UnreachedNode: Error {
    /// Nobody listens where it was: it did not only fall silent.
    var isAbsent: Bool { get }
}

/// A node did not take an order, or gave it back.
package protocol RefusedOrder: Error {}
