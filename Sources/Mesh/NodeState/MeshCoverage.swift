// Decides which work the nodes of a mesh leave to the client.
import Images
import Scheduling
import Solver
import Stages

/// `MeshCoverage` combines the protocol versions, interpreters and platforms of the nodes that accept work.
struct MeshCoverage: Equatable {
    /// Of the protocol; 0 when no node takes work.
    private var newestVersion: UInt32 = 0
    private var interpreters: Capabilities = []
    /// Of the nodes that announce any.
    private var platforms: Set<PlatformSupport> = []

    mutating func add(version: UInt32, _ interpreters: Capabilities, _ platforms: PlatformSupport?) {
        if let platforms { self.platforms.insert(platforms) }
        newestVersion = max(newestVersion, version)
        self.interpreters.formUnion(interpreters)
    }

    /// The client takes the work that is too new for all nodes, or needs what none of them has.
    func remainder(for own: (alone: NodeArrival, withOthers: NodeArrival)) -> NodeArrival {
        var arrival = own.withOthers
        if newestVersion < ProtocolVersion.current {
            arrival = own.alone
            arrival.capacity.versions = (newestVersion + 1)...ProtocolVersion.current
        } else if !covers(own.alone.platforms) {
            arrival = own.alone
            arrival.capacity.versions = Scheduler.NodeCapacity.noVersions
        }
        arrival.capacity.fallbackCapabilities = ~interpreters.rawValue
        arrival.capacity.isPlatformFallback = true
        return arrival
    }

    private func covers(_ client: PlatformSupport?) -> Bool {
        client?.all.allSatisfy { platform in platforms.contains { $0.mode(for: platform) != nil } } ?? true
    }
}
