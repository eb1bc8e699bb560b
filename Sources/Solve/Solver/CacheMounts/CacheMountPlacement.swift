// Decides where a step should run for its cache mounts, and from which nodes it fetches them.
import Reports
import Scheduling
import Stages

/// The placement prefers nodes that have the step's data. After several setbacks the step must run on a holder,
/// if one takes work.
struct CacheMountPlacement {
    /// From so many setbacks on a step waits for a node that has its data.
    private static let setbacksBeforeWaiting = 6
    /// Milliseconds: what a move costs beside its files.
    private static let moveTimeMin: Int64 = 200
    private static let warmHoldersMax = 2
    private static let hour: Int64 = 3_600_000

    private let warmCaches: WarmCacheMounts
    private let setbacks: Int
    private let renewals: CacheMountRenewals
    private let writers: CacheMountWriters

    /// - Parameter setbacks: grows each time that a node could not get the step's data.
    init(of index: StageIndex, setbacks: Int, _ renewals: CacheMountRenewals, _ writers: CacheMountWriters) {
        warmCaches = writers.images[index.image].caches
        self.setbacks = setbacks
        self.renewals = renewals
        self.writers = writers
    }

    func benefit(of all: [MountNeed]) -> Scheduler.CacheBenefit? {
        guard writers.nodes.count > 1, !all.isEmpty else { return nil }
        let warm = warmCaches.benefit(of: all.filter(\.writes.isEmpty).map(\.cache.use))
        let workers = writers.workers
        var allowed = workers
        var savings = [Scheduler.NodeID: Int64]()
        for need in all where !need.writes.isEmpty {
            guard let holders = need.holders, !holders.nodes.isEmpty else { continue }
            let own = workers.intersection(holders.nodes)
            let mustWait = !own.isEmpty && (holders.senders.isEmpty || setbacks >= Self.setbacksBeforeWaiting)
            let able = mustWait ? own : own.union(workers.filter(writers.movesSnapshots))
            let time = Self.moveTimeMin + holders.moveTime
            let warmth = warmCaches.benefit(of: [need.cache.use])?.savings ?? [:]
            let least = own.map { warmth[$0] ?? 0 }.min() ?? 0
            for node in own {
                savings[node, default: 0] += (mustWait ? Self.hour : time) * 1_000_000 + (warmth[node] ?? 0) - least
            }
            if !allowed.isDisjoint(with: able) { allowed.formIntersection(able) }
        }
        guard all.contains(where: { !$0.writes.isEmpty }) else { return warm }
        var benefit = Scheduler.CacheBenefit(
            savings: (savings.isEmpty ? warm?.savings ?? [:] : savings).filter { allowed.contains($0.key) })
        benefit.needsData = true
        benefit.allowed = allowed == workers ? nil : allowed
        return benefit
    }

    /// Names the nodes that have the writes. False when `node` can't get them, or the nodes must first be asked.
    func offerWrites(to stated: inout CacheMountNeed, of need: MountNeed, on node: Scheduler.NodeID) -> Bool {
        let holders = need.holders ?? CacheMountLocations.Holders()
        let senders = holders.senders.filter { $0 != node }.prefix(CacheMountNeed.holdersMax)
        stated.holders = senders.compactMap { writers.nodes[$0]?.name }
        let canStart = writers.movesSnapshots(node) && !senders.isEmpty
        return need.holders != nil && (canStart || holders.nodes.contains(node))
    }

    /// A node without the cache fetches it if the holder finds that faster than what it saves.
    func offerWarmSnapshots(to stated: inout CacheMountNeed, of need: MountNeed, on node: Scheduler.NodeID) {
        guard writers.movesSnapshots(node), !renewals.isEmptied(need.cache.id) else { return }
        let savings = warmCaches.benefit(of: [need.cache.use])?.savings ?? [:]
        let warm = savings.filter { $0.key != node && writers.movesSnapshots($0.key) }.sorted {
            ($0.value, $1.key.raw) > ($1.value, $0.key.raw)
        }
        stated.holders = warm.prefix(Self.warmHoldersMax).compactMap { writers.nodes[$0.key]?.name }
        stated.saving = (warm.first?.value ?? 0) / 1_000_000
    }
}
