// The limits of steps on a node, by the class of the build: networks, users, memory, processes, time; and the disk.
import BlobStore
import Executor
import Linux
import Logging
import MeshPolicy
import MeshProtocol
import Registry
import Sandbox
import Settings
import Synchronization
import SystemPackage

final class StepBounds: Sendable {
    /// Each is set up when a class first needs it, and then kept.
    private struct Isolation {
        var networks: NetworkPool?
        var users: StepUsers?
    }

    private static let networksRetryInterval = Duration.seconds(5)

    private let config: NodeSettings
    private let classes: PolicyKeeper
    private let isolation = Mutex(Isolation())
    private let isUntried = Atomic(false)
    private let newPools = AsyncStream.makeStream(of: NetworkPool.self, bufferingPolicy: .bufferingNewest(1))
    /// Nil where the host's control groups can't hold it.
    let memory: StepsGroup?
    let room: DiskSpaceGuard
    let unenforced: UnenforcedLimits

    init(
        _ classes: PolicyKeeper, _ store: Store, _ threads: BlockingThreads, _ cleaning: StoreEvictor, _ logger: Logger
    )
        throws
    {
        self.classes = classes
        config = classes.settings
        room = DiskSpaceGuard(
            floor: DiskSpaceGuard.floor(ofReserve: cleaning.reserve), threads: threads, free: { store.freeBytes },
            clean: {
                await cleaning.makeSpace(for: 0)
                return cleaning.isStalled
            })
        unenforced = UnenforcedLimits(of: config)
        if let warning = unenforced.warning { logger.warning("\(warning)") }
        var group: StepsGroup?
        do {
            let root = RuntimeState.root(of: store.work.path)
            let bytes = Int64(config.capacity.memory)
            if config.runsSteps, !unenforced.lacksMemory { group = try StepsGroup(stateRoot: root, memory: bytes) }
        } catch { logger.warning("cannot enforce `capacity.memory` across stages", metadata: ["reason": "\(error)"]) }
        memory = group
        do { try classes.follow { [weak self] in self?.prepare(for: $0, store, logger) ?? [] } } catch {
            memory?.remove()
            throw error
        }
        classes.listen { [weak self] in self?.isUntried.store(true, ordering: .relaxed) }
    }

    private func prepare(for settings: NodeSettings, _ store: Store, _ logger: Logger) -> [any Error] {
        var next = isolation.withLock { $0 }
        var errors: [any Error] = []
        do {
            next.users =
                try next.users ?? NodeUsers.make(settings, store.root.string, work: store.work.path.string, logger)
        } catch { errors.append(error) }
        if next.networks == nil, settings.runsSteps, settings.classes.contains(where: { $0.network == .nat }) {
            // One for each slot: stages that begin together find theirs ready.
            var ready = NetworkPool.Configuration(size: min(settings.capacity.slots, NetworkPool.sizeMax))
            ready.hidden = NodeUsers.place
            do {
                let pool = try NetworkPool(ready, warn: { logger.warning("\($0)") })
                next.networks = pool
                newPools.continuation.yield(pool)
            } catch { errors.append(error) }
        }
        isolation.withLock { [next] in $0 = next }
        return errors
    }

    /// After the last step. The process may start the node again.
    func end() {
        memory?.remove()
        isolation.withLock { $0.users?.end() }
    }

    /// True once after each change of the policy, whose classes may need what no trial step has used yet.
    func takeChange() -> Bool { isUntried.exchange(false, ordering: .relaxed) }

    /// Until the task is cancelled. While the pool is down its error fails the trial steps, and is reported with them.
    func keepNetworks() async {
        for await pool in newPools.stream {
            repeat { try? await pool.serve() } while (try? await Task.sleep(for: Self.networksRetryInterval)) != nil
        }
    }

    /// One for each combination of network and users that a class has.
    var distinctPolicies: [StepPolicy] {
        let all = config.runsSteps ? classes.settings.classes : []
        return all.enumerated().filter { number, one in
            !all.prefix(number).contains { $0.network == one.network && $0.users == one.users }
        }.compactMap { policy(of: $0.element) }
    }

    var classSlots: [ClassSlots] {
        classes.settings.classes.map {
            ClassSlots(buildClass: $0.name, slots: policy(of: $0) == nil ? 0 : config.capacity.slots(of: $0))
        }
    }

    /// Nil for a class that may build nothing here.
    func policy(of name: String) -> StepPolicy? { classes.buildClass(name).flatMap(policy) }

    /// Nil where the host lacks the isolation that the class requires.
    private func policy(of limits: BuildClass) -> StepPolicy? {
        let host = isolation.withLock { $0 }
        let isLacking =
            NodeUsers.mode(of: limits) == .own && host.users == nil || limits.network == .nat && host.networks == nil
        if isLacking || unenforced.excludes(limits), config.runsSteps { return nil }
        let network: StepPolicy.Network =
            switch limits.network {
            case .host: .host
            case .none: .none
            case .nat: host.networks.map(StepPolicy.Network.own) ?? .none
            }
        var policy = StepPolicy(
            network: network,
            limits: StepLimits(
                memory: unenforced.lacksMemory ? nil : Int64(limits.memory),
                processes: unenforced.lacksProcesses ? nil : Int64(limits.processes), time: limits.time, within: memory),
            users: NodeUsers.mode(of: limits) == .host ? nil : host.users, room: room)
        policy.shellTime = limits.shellTime
        policy.reach = RegistryReach(of: limits, on: config)
        return policy
    }

    /// Bytes of memory that are kept for one stage of a class.
    func share(of name: String) -> Int64 { Int64(classes.buildClass(name).map(config.capacity.share) ?? 0) }
}
