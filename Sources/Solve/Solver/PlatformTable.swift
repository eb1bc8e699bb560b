// Gives the platforms of a build's stages the bits by which the scheduler knows them.
import Images
import Scheduling
import Stages

struct PlatformTable: Sendable {
    /// One build may run the programs of so many platforms. Each takes one of the scheduler's bits, and all bits together
    /// stand for a stage that never runs.
    static let platformsMax = UInt32.bitWidth - 1

    /// Nil where the coordinator's own process announces none: then every node takes every platform.
    let client: Platform?
    /// Platform `n` is bit `n`.
    private var needs: [Platform] = []
    /// What each node announced last, also one that has left.
    private var announced: [Scheduler.NodeID: PlatformSupport?] = [:]
    /// Nodes that have taken work in this build.
    private var workers: Set<Scheduler.NodeID> = []

    init(client: Platform?) { self.client = client }

    /// Returns how a host runs programs of `platform`, or nil if it can't. Any host takes a stage without a program.
    static func mode(of platform: Platform?, on support: PlatformSupport?, client: Platform?) -> PlatformSupport.Mode? {
        guard let platform, let client else { return .native }
        return (support ?? PlatformSupport(host: client)).mode(for: platform)
    }

    /// - Returns: its capacity with the bits of its platforms.
    mutating func note(_ node: NodeArrival) -> Scheduler.NodeCapacity {
        guard client != nil else { return node.capacity }
        announced[node.id] = .some(node.platforms)
        if node.takesWork { workers.insert(node.id) }
        var capacity = node.capacity
        capacity.nativePlatforms = 0
        capacity.emulatedPlatforms = 0
        for (bit, need) in needs.enumerated() {
            switch mode(of: need, on: node.id) {
            case .native: capacity.nativePlatforms |= 1 << bit
            case .emulated: capacity.emulatedPlatforms |= 1 << bit
            case nil: break
            }
        }
        return capacity
    }

    /// The bit of a platform and, the first time, what the scheduler must be told. Nil beyond `platformsMax`.
    mutating func bit(of need: Platform) -> (bit: UInt32, news: Scheduler.Event?)? {
        if let known = needs.firstIndex(of: need) { return (1 << known, nil) }
        guard needs.count < Self.platformsMax else { return nil }
        let bit: UInt32 = 1 << needs.count
        needs.append(need)
        func nodes(_ wanted: PlatformSupport.Mode) -> [Scheduler.NodeID] {
            announced.keys.filter { mode(of: need, on: $0) == wanted }
        }
        return (bit, .platformsAdded(bit, native: nodes(.native), emulated: nodes(.emulated)))
    }

    func mode(of platform: Platform?, on node: Scheduler.NodeID) -> PlatformSupport.Mode? {
        Self.mode(of: platform, on: announced[node] ?? nil, client: client)
    }

    /// Whether a node that runs the platform has taken work in this build; it may have left since.
    func hadWorker(for platform: Platform) -> Bool { workers.contains { mode(of: platform, on: $0) != nil } }
}
