// A mesh with everything that it is made of: hosts with nodes, the network between them, and the rules that are watched.
import Claims
import Gossip
import NodeState
import Synchronization

package final class WholeMesh: Sendable {
    package let world: SimulatedWorld
    let network: SimulatedNetwork
    let starts: StartRules
    /// Nil where idle slots are not checked.
    let slotRules: SlotRules?
    let claimLimits: ClaimLimits
    /// Nil: no host announces any.
    let platforms: MeshPlatforms?
    private let publisher: PublisherMaker?
    private let hosts = Mutex<[HostedNode]>([])

    /// Makes the publisher of a client with this name.
    package typealias PublisherMaker = @Sendable (SimulatedWorld, _ client: String) -> any Publisher

    /// - Parameters:
    ///   - claimLimits: other than the usual ones only where a story is to find that.
    ///   - publisher: nil: the world's registry, where everything is done in one step.
    init(
        seed: UInt64, _ clock: SimulatedClock, nodes: Int, faults: Faults, claimLimits: ClaimLimits = ClaimLimits(),
        publisher: PublisherMaker? = nil, platforms: MeshPlatforms? = nil, checksSlots: Bool = false,
        reportsWaits: Bool = true
    ) {
        world = SimulatedWorld(seed: seed, clock: clock, faults: faults)
        network = SimulatedNetwork(seed: ~seed, clock)
        starts = StartRules(world)
        slotRules = checksSlots ? SlotRules(world, reportsWaits: reportsWaits) : nil
        self.claimLimits = claimLimits
        self.publisher = publisher
        self.platforms = platforms
        let names = (0..<nodes).compactMap { NodeName("n\($0)") }
        nodeNames = names.map(\.text)
        let hosts = names.map { HostedNode($0, slots: 1 + world.below(3), in: self) }
        self.hosts.withLock { $0 = hosts }
    }

    let nodeNames: [String]
    var nodes: [HostedNode] { hosts.withLock { $0 } }
    func node(_ name: String) -> HostedNode? { nodes.first { $0.name.text == name } }

    func client(_ number: Int) -> SimulatedClient {
        let name = "c\(number)"
        return SimulatedClient(
            name, join: nodeNames, world, network, publisher: publisher?(world, name), platforms: platforms,
            slotRules: slotRules)
    }

    /// Runs `story` while all nodes run, or try to.
    func run(_ story: @escaping @Sendable () async -> Void) async {
        await withTaskGroup(of: Bool.self) { group in
            for node in nodes {
                group.addTask {
                    await node.run()
                    return false
                }
            }
            group.addTask {
                await story()
                return true
            }
            while let isOver = await group.next() { if isOver { group.cancelAll() } }
        }
        // Hosts know their mesh.
        hosts.withLock { $0 = [] }
    }

    /// After all builds have ended.
    func checkLeaks() {
        for node in nodes {
            guard let life = node.life, life.isUp else { continue }
            world.require(life.health.history.fault == nil, "\(node.name) is still unhealthy")
            let counts = life.admission.counts
            world.require(
                life.claims.openCount == 0, "\(node.name) keeps \(life.claims.openCount) claims without any build")
            world.require(
                counts.running + counts.waiting == 0, "\(node.name) has \(counts) stages without any build")
        }
        world.require(starts.runningCount == 0, "\(starts.runningCount) stages run without any build")
    }
}
