// When the ledger gains a voter: a pure rule that takes it from one to three to five, and never removes one.
import LedgerRPC
import MeshProtocol

/// Two voters tolerate fewer failures than one, and four no more than three: growth begins only when it can be completed.
struct VoterGrowth: Codable, Equatable, Sendable {
    enum Action: Equatable {
        /// Add the node as an etcd learner.
        case admit(String)
        /// Have the node start its member. etcd's leader promotes it once it is in sync.
        case start(String)
    }

    private static let sizes = [3, 5]

    /// Nodes that joined with a voter token and have never been a member, in their order. A voter that an administrator
    /// removes is not among them, so it stays removed.
    var candidates: [String] = []
    /// The size being grown to. An even size without it is an administrator's change, which is left alone.
    var target: Int?

    /// - Parameters:
    ///   - members: etcd's, with the status of each one's node; empty when no voter answers.
    ///   - statuses: of the candidates that are alive, not draining, and answer.
    mutating func step(members: [VoterRoll.Row], statuses: [String: VoterStatus]) -> Action? {
        let started = Set(members.filter { $0.member?.isStarted == true }.map(\.name))
        candidates.removeAll { started.contains($0) || statuses[$0]?.word.isEmpty == false }
        let voters = members.filter { $0.member?.isLearner == false }
        guard !voters.isEmpty, voters.allSatisfy({ ["leader", "voter"].contains($0.status?.word) }) else { return nil }
        if voters.count >= target ?? 0 { target = nil }
        let ready = candidates.filter { statuses[$0]?.hasFiles == true }
        if let learner = members.first(where: { $0.member?.isLearner == true })?.member {
            guard target != nil, !learner.isStarted else { return nil }
            return ready.first { statuses[$0]?.url == learner.url }.map(Action.start)
        }
        guard let size = target ?? Self.sizes.first(where: { $0 == voters.count + 2 }),
            ready.count >= size - voters.count, let next = ready.first
        else { return nil }
        target = size
        return .admit(next)
    }
}
