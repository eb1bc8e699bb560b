// Keeps what a client last heard of one node.
import MeshProtocol
import Scheduling
import Solver
import Stages

/// `KnownNode` is a node's latest card, as it applies to the client's class. The node keeps its number when it leaves
/// and returns.
struct KnownNode {
    let number: Scheduler.NodeID
    let name: String
    var address: PeerAddress
    var isPresent = false
    /// Why it takes no work; nil when it does.
    var refusal: String?
    var interpreters: Capabilities = []
    var platforms: PlatformSupport?
    var classes: [String] = []
    var dashboardURL = ""
    /// The node that took over its results.
    var successor = ""
    var hasSlots = true
    var hasRemoteCache = false
    var capacity = Scheduler.NodeCapacity(run: 0, transfer: 0)
    /// Where in the list of builds the next report of its load begins.
    var cursor = 0

    /// Gives whether more than its load has changed for a scheduler.
    mutating func update(from answer: NodeDiscovery.Answer, for buildClass: String, allowsEmulation: Bool) -> Bool {
        let card = answer.card
        let before = self
        address = answer.address
        isPresent = true
        refusal = card.refusal(of: buildClass)
        interpreters = card.interpreters
        platforms = allowsEmulation ? card.platforms : card.platforms?.withoutEmulation
        classes = card.classSlots.map(\.buildClass)
        dashboardURL = card.dashboardURL
        successor = card.successor
        hasSlots = card.slots > 0
        hasRemoteCache = card.hasRemoteCache
        capacity = Scheduler.NodeCapacity(
            run: refusal == nil ? card.slots(of: buildClass) : 0, transfer: 0, memory: card.memoryBytes,
            busy: before.capacity.busy, capabilities: interpreters.rawValue)
        capacity.offersSlots = true
        defer { capacity.busy = card.orders(inSlotsOf: buildClass) }
        return !before.isPresent
            || (capacity, platforms, address) != (before.capacity, before.platforms, before.address)
    }

    func arrival(_ makeWorker: (NodePlace) -> any WorkerLink) -> NodeArrival {
        NodeArrival(
            id: number, name: name, capacity: capacity, worker: makeWorker(NodePlace(name: name, address: address)),
            platforms: platforms)
    }
}
