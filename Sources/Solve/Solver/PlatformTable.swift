// Gives the platforms of a build's stages the bits by which the scheduler knows them.
import Images
import Scheduling
import Stages

/// What a stage asks of the platforms of its host.
enum PlatformNeed: Hashable, Sendable {
    /// Its files are for another platform than the client's, which a node that announces none does not expect.
    case foreignFiles
    case program(Platform)

    static func of(_ platform: Platform?, runsProgram: Bool, client: Platform) -> [PlatformNeed] {
        guard let platform else { return [] }
        return (platform == client ? [] : [.foreignFiles]) + (runsProgram ? [.program(platform)] : [])
    }

    /// Nil when a host that announces `support` does not meet it.
    func mode(on support: PlatformSupport?, client: Platform) -> PlatformSupport.Mode? {
        switch (self, support) {
        case (.foreignFiles, _): support == nil ? nil : .native
        case (.program(let platform), let support?): support.mode(for: platform)
        case (.program(let platform), nil): platform == client ? .native : nil
        }
    }
}

extension [PlatformNeed] {
    /// Of all of them together.
    func mode(on support: PlatformSupport?, client: Platform) -> PlatformSupport.Mode? {
        let modes = map { $0.mode(on: support, client: client) }
        return modes.contains(nil) ? nil : modes.contains(.emulated) ? .emulated : .native
    }
}

struct PlatformTable: Sendable {
    /// Platforms whose programs one build may run: the scheduler's bits, less the one for `foreignFiles`.
    static let platformsMax = UInt32.bitWidth - 1

    /// Nil where the coordinator's own process announces none: then every node takes every platform.
    let client: Platform?
    /// Need `n` is bit `n`.
    private var needs: [PlatformNeed] = []
    /// What each node announced last, also one that has left.
    private var announced: [Scheduler.NodeID: PlatformSupport?] = [:]
    /// Nodes that have taken work in this build.
    private var workers: Set<Scheduler.NodeID> = []

    init(client: Platform?) { self.client = client }

    func needs(of stage: Stage) -> [PlatformNeed] {
        client.map { PlatformNeed.of(stage.platform, runsProgram: stage.work.process != nil, client: $0) } ?? []
    }

    /// - Returns: its capacity with the bits of its platforms.
    mutating func note(_ node: NodeArrival) -> Scheduler.NodeCapacity {
        guard let client else { return node.capacity }
        announced[node.id] = .some(node.platforms)
        if node.takesWork { workers.insert(node.id) }
        var capacity = node.capacity
        capacity.nativePlatforms = 0
        capacity.emulatedPlatforms = 0
        for (bit, need) in needs.enumerated() {
            switch need.mode(on: node.platforms, client: client) {
            case .native: capacity.nativePlatforms |= 1 << bit
            case .emulated: capacity.emulatedPlatforms |= 1 << bit
            case nil: break
            }
        }
        return capacity
    }

    /// The bit of a need and, the first time, what the scheduler must be told. Nil beyond `platformsMax`.
    mutating func bit(of need: PlatformNeed) -> (bit: UInt32, news: Scheduler.Event?)? {
        if let known = needs.firstIndex(of: need) { return (1 << known, nil) }
        guard need == .foreignFiles || needs.count(where: { $0 != .foreignFiles }) < Self.platformsMax else {
            return nil
        }
        let bit: UInt32 = 1 << needs.count
        needs.append(need)
        func nodes(_ wanted: PlatformSupport.Mode) -> [Scheduler.NodeID] {
            announced.keys.filter { mode(of: [need], on: $0) == wanted }
        }
        return (bit, .platformsAdded(bit, native: nodes(.native), emulated: nodes(.emulated)))
    }

    func mode(of needs: [PlatformNeed], on node: Scheduler.NodeID) -> PlatformSupport.Mode? {
        client.map { needs.mode(on: announced[node] ?? nil, client: $0) } ?? .native
    }

    /// Whether a node that meets them has taken work in this build; it may have left since.
    func hadWorker(for needs: [PlatformNeed]) -> Bool { workers.contains { mode(of: needs, on: $0) != nil } }
}
