// Decides which voter may defragment its database.
import Etcd
import MeshProtocol

/// Voters defragment one at a time, because a member answers no request meanwhile and the others must keep quorum.
enum DefragmentationTurn {
    /// Whether all other voters are healthy, none is defragmenting, and none with a lower ID needs to.
    /// - Parameter others: what their nodes say of them.
    static func has(_ own: UInt64, among members: [LedgerMember], _ others: [VoterStatus]) -> Bool {
        guard members.contains(where: { $0.id == own }) else { return false }
        return members.allSatisfy { member in
            guard member.id != own, !member.isLearner else { return true }
            guard let status = others.first(where: { $0.url == member.url }) else { return false }
            return status.agrees && status.word != VoterHealth.roomWord && (own < member.id || !status.hasRoom)
        }
    }
}

extension VoterStatus {
    fileprivate var hasRoom: Bool {
        !MemberUpkeep.steps(size: databaseBytes, used: usedBytes, quota: quotaBytes, isFull: false).isEmpty
    }
}
