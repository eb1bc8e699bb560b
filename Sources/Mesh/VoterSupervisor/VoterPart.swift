// What a node's disk and its config say of its part in the ledger: a rule, and the note that it reads.
import MeshProtocol

/// Those with whom a member starts.
package struct VoterCircle: Hashable {
    /// Of a ledger that they begin; empty where it is there.
    let token: String
    let members: [LedgerMember]
}

/// Kept beside the data of a voter's etcd, and surviving it.
enum VoterNote: Hashable {
    /// It has agreed with the others.
    case joined
    /// It was told to take part, and has no data yet.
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

    /// Nil for what no voter wrote.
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

/// The cluster's members are the truth; the config names those that begin it.
package enum VoterPart: Hashable {
    /// The node is no voter.
    case none
    /// It was one, and will not be one by itself.
    case removed
    /// It begins the ledger with the others that the config names.
    case begins
    case joins(VoterCircle)
    case goesOn
    /// A voter that forgot what it had agreed to could agree to something else (Raft keeps its vote on the disk).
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
