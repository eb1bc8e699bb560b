// Whose turn it is to defragment its database: a member answers nobody meanwhile, and the others have to agree without it.
import Etcd
import MeshProtocol

enum DefragmentationTurn {
    /// All others with a vote are well, none is at it, and none that comes before `own` has as much room to give back.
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
