// Derives a node's role in the ledger from its disk and its config.
import MeshProtocol

/// These are the members with which a joining member starts.
package struct VoterCircle: Hashable {
    /// The token of a new cluster, or empty for an existing one.
    let token: String
    let members: [LedgerMember]
}

/// This is the content of the voter's state file, which lies beside etcd's data and outlives it.
enum VoterNote: Hashable {
    /// The member has been part of a quorum.
    case joined
    /// The node was asked to join, and has no data yet.
    case joining(VoterCircle)
    case removed

    /// A line for the case, and one for each member.
    var text: String {
        switch self {
        case .joined: "joined\n"
        case .removed: "removed\n"
        case .joining(let circle):
            "joining \(circle.token)\n" + circle.members.map { "\($0.name) \($0.url)\n" }.joined()
        }
    }

    /// Returns nil for a malformed text.
    init?(_ text: String) {
        let lines = text.split(separator: "\n").map { $0.split(separator: " ").map(String.init) }
        switch lines.first?.first {
        case "joined": self = .joined
        case "removed": self = .removed
        case "joining":
            let members = lines.dropFirst().filter { $0.count == 2 }.map {
                LedgerMember(name: $0[0], id: 0, url: $0[1], isLearner: false, isStarted: true)
            }
            self = .joining(VoterCircle(token: lines[0].dropFirst().first ?? "", members: members))
        default: return nil
        }
    }
}

/// The role says whether and how the node's member starts. The disk takes precedence: the config only names the initial
/// voters.
package enum VoterPart: Hashable {
    /// The node is no voter.
    case none
    /// The node was a voter, and does not become one again by itself.
    case removed
    /// The node bootstraps the ledger with the other initial voters.
    case begins
    case joins(VoterCircle)
    case goesOn
    /// The member's data is gone. Raft keeps its vote on the disk, so after a restart it could vote twice.
    case lost

    /// - Parameters:
    ///   - hasData: etcd's data is there.
    ///   - isNamed: `ledger.voters` of the config has the node.
    init(_ note: VoterNote?, hasData: Bool, isNamed: Bool) {
        switch (note, hasData) {
        case (.removed, _): self = .removed
        case (_, true): self = .goesOn
        case (.joining(let circle), false): self = .joins(circle)
        case (.joined, false): self = .lost
        case (nil, false): self = isNamed ? .begins : .none
        }
    }
}
