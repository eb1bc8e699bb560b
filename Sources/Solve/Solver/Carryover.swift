// The state of a build that outlives its rounds.
import Digests
import Scheduling
import Stages

/// A round is a new `BuildMachine` made from this value alone: what is not here is gone when the build starts over.
struct Carryover: Sendable {
    let request: BuildRequest
    /// No node can come or go, so no time is told, and a stage that no host can run fails at once.
    let hasFixedNodes: Bool
    /// Of the first round.
    let startedAt: Scheduler.Moment
    /// How often the build has started over.
    private(set) var round = 0
    /// Rounds that do not count as retries.
    private var spareRounds = 0
    /// The nodes as they are now.
    private(set) var arrivals: [Scheduler.NodeID: NodeArrival] = [:]
    /// By digest, the newest tag that a stage which ignores the cache supersedes. With it, what this build published is a
    /// cache hit in the next round.
    var superseded: [StageDigest: Int64] = [:]
    /// Nanoseconds that work of this build took, by `DurationKey`.
    var measured: [String: Int64] = [:]
    /// A new round keeps only its `renewals`.
    var caches: CacheMountPlan

    init(_ request: BuildRequest, nodes: [NodeArrival], hasFixedNodes: Bool, startedAt: Scheduler.Moment) {
        self.request = request
        self.hasFixedNodes = hasFixedNodes
        self.startedAt = startedAt
        caches = CacheMountPlan(renewals: CacheMountRenewals(reset: request.mountReset))
        for node in nodes { arrivals[node.id] = node }
    }

    func unixMilliseconds(at now: Scheduler.Moment) -> Int64 {
        request.beganAt + (now.nanoseconds - startedAt.nanoseconds) / 1_000_000
    }

    var hasRoundsLeft: Bool { round < request.retries + spareRounds }

    /// - Returns: the nodes that the round begins with, in the order in which they join.
    mutating func beginNextRound() -> [NodeArrival] {
        round += 1
        caches = CacheMountPlan(renewals: caches.renewals)
        return arrivals.values.sorted { $0.id.raw < $1.id.raw }
    }

    mutating func addSpareRound() { spareRounds += 1 }

    /// For early steps, which are discarded in the first round only: one round replaces them all.
    mutating func setOneSpareRound() { spareRounds = max(spareRounds, 1) }

    /// Called for every event, in every phase.
    mutating func noteNodes(_ event: BuildMachine.Event) {
        switch event {
        case .nodeJoined(let node): arrivals[node.id] = node
        case .nodeLeft(let node, .lost, _): arrivals[node] = nil
        case .nodeLeft(let node, .draining, _): arrivals[node]?.capacity.run = 0
        default: break
        }
    }
}
