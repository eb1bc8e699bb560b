// What steps of a node's builds may, by the class of the build: networks, users, memory, processes, time; and the disk.
import BlobStore
import Executor
import Linux
import Logging
import Sandbox
import Settings
import SystemPackage

struct StepBounds {
    private let settings: NodeSettings
    /// Nil where no class gets a network of its own.
    let networks: NetworkPool?
    /// Nil where steps are the host's users.
    private let users: StepUsers?
    /// Nil where the host's control groups can't hold it.
    let memory: StepsGroup?
    let room: RoomKeeper

    init(
        _ settings: NodeSettings, _ store: Store, _ threads: BlockingThreads, _ cleaning: StoreEvictor, _ logger: Logger
    ) throws {
        self.settings = settings
        room = RoomKeeper(
            floor: RoomKeeper.floor(ofReserve: cleaning.reserve), threads: threads, free: { store.freeBytes },
            clean: {
                await cleaning.makeSpace(for: 0)
                return cleaning.isStalled
            })
        users = try NodeUsers.make(settings, store.root.string, work: store.work.path.string, logger)
        // One for each slot: stages that begin together find theirs ready.
        var ready = NetworkPool.Configuration(size: min(settings.capacity.slots, NetworkPool.sizeMax))
        if users != nil { ready.hidden = NodeUsers.place }
        networks =
            try settings.runsSteps && settings.classes.contains { $0.network == .nat }
            ? NetworkPool(ready, warn: { logger.warning("\($0)") }) : nil
        do {
            let (root, bytes) = (RuntimeState.root(of: store.work.path), Int64(settings.capacity.memory))
            memory = settings.runsSteps ? try StepsGroup(stateRoot: root, memory: bytes) : nil
        } catch {
            logger.warning("cannot enforce `capacity.memory` across stages", metadata: ["reason": "\(error)"])
            memory = nil
        }
    }

    /// One for each combination of network and users that a class has.
    var distinctPolicies: [StepPolicy] {
        let classes = settings.runsSteps ? settings.classes : []
        return classes.enumerated().filter { number, one in
            !classes.prefix(number).contains { $0.network == one.network && $0.users == one.users }
        }.compactMap { policy(of: $0.element.name) }
    }

    /// Nil for a class that may build nothing here.
    func policy(of name: String) -> StepPolicy? {
        guard let limits = settings.buildClass(name) else { return nil }
        let network: StepPolicy.Network =
            switch limits.network {
            case .host: .host
            case .none: .none
            case .nat: networks.map(StepPolicy.Network.own) ?? .none
            }
        var policy = StepPolicy(
            network: network,
            limits: StepLimits(
                memory: Int64(limits.memory), processes: Int64(limits.processes), time: limits.time, within: memory),
            users: limits.users == .host ? nil : users, room: room)
        policy.shellTime = limits.shellTime
        return policy
    }

    /// Bytes of memory that are kept for one stage of a class.
    func share(of name: String) -> Int64 {
        Int64(settings.buildClass(name).map(settings.capacity.share) ?? 0)
    }
}
