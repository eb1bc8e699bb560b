// What a client last heard of one node.
import MeshProtocol
import Scheduling
import Stages

struct KnownNode {
    let number: Scheduler.NodeID
    var address: PeerAddress
    var isPresent = false
    /// Why it takes no work; nil when it does.
    var refusal: String?
    /// Of the mesh protocol.
    var version = ProtocolVersion.oldest
    var interpreters: Capabilities = []
    var platforms: PlatformSupport?
    var classes: [String] = []
    var dashboardURL = ""
    /// The node that took over its results.
    var successor = ""
    var hasSlots = true

    mutating func update(from card: NodeCard) {
        (dashboardURL, interpreters, hasSlots) = (card.dashboardURL, card.interpreters, card.slots > 0)
        (classes, successor) = (card.classSlots.map(\.buildClass), card.successor)
    }
}
