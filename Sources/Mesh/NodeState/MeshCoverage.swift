// Decides which work the nodes of a mesh leave to the client.
import Images
import Scheduling
import Solver
import Stages

/// `MeshCoverage` combines the interpreters and platforms of the nodes that accept work.
struct MeshCoverage: Equatable {
    private var hasWorkers = false
    private var interpreters: Capabilities = []
    private var platforms: Set<PlatformSupport> = []

    mutating func add(_ interpreters: Capabilities, _ platforms: PlatformSupport?) {
        if let platforms { self.platforms.insert(platforms) }
        hasWorkers = true
        self.interpreters.formUnion(interpreters)
    }

    /// The client takes all work while no node does, and otherwise the work that needs what none of them has.
    func remainder(for own: (alone: NodeArrival, withOthers: NodeArrival)) -> NodeArrival {
        var arrival = own.withOthers
        if !hasWorkers || !covers(own.alone.platforms) {
            arrival = own.alone
            arrival.capacity.isStandby = hasWorkers
        }
        arrival.capacity.fallbackCapabilities = ~interpreters.rawValue
        arrival.capacity.isPlatformFallback = true
        return arrival
    }

    private func covers(_ client: PlatformSupport?) -> Bool {
        client?.all.allSatisfy { platform in platforms.contains { $0.mode(for: platform) != nil } } ?? true
    }
}
