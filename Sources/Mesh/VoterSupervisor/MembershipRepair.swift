// The changes of etcd's membership that a voter makes by itself.
import Etcd
import Logging
import MeshProtocol

/// A repair removes a revoked member or updates this voter's own address. Only a voter that has a vote and is not
/// revoked makes repairs.
enum MembershipRepair: Equatable {
    case remove(LedgerMember)
    case move(UInt64, to: String)

    /// Every voter acts, since the leader may be the revoked one. etcd refuses a removal that would lose the quorum.
    static func due(among members: [LedgerMember], own: UInt64, url: String, isRevoked: (String) -> Bool) -> [Self] {
        guard let member = members.first(where: { $0.id == own }), !member.isLearner, !isRevoked(member.name) else {
            return []
        }
        return (member.url == url ? [] : [.move(own, to: url)]) + members.filter { isRevoked($0.name) }.map(remove)
    }

    /// A failure is retried at the next health check.
    func apply(_ client: EtcdClient, _ logger: Logger) async {
        do {
            switch self {
            case .remove(let member):
                guard try await client.removeMember(member.id) else { return }
                logger.notice("removed a revoked voter from the ledger", metadata: ["voter": "\(member.name)"])
            case .move(let id, let url):
                try await client.updateMember(id, peerURL: url)
                logger.notice("updated this voter's address in the ledger", metadata: ["url": "\(url)"])
            }
        } catch {
            let change =
                if case .remove(let member) = self { "remove the revoked voter \(member.name)" } else {
                    "update this voter's address"
                }
            logger.warning("cannot \(change) yet", metadata: ["reason": "\(error)"])
        }
    }
}
