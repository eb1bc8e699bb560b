// What a voter does about the CA, given its volume and the shared Secret: a pure rule that never allows a second CA.

enum AuthorityRule: Equatable {
    case ready
    /// From the volume to the Secret.
    case upload
    case download
    /// Note in the Secret that this voter's volume has no CA.
    case reportEmpty
    /// For these voters.
    case wait([String])
    /// With the ledger: only when neither the Secret nor any volume has a CA.
    case create
    case conflict

    /// - Parameter empty: the voters that have reported an empty volume.
    init(volume: AuthorityNode.Files?, secret: AuthorityNode.Files, empty: Set<String>, voters: VoterSet) {
        if let volume {
            self = volume == secret ? .ready : secret.allSatisfy { volume[$0] == $1 } ? .upload : .conflict
        } else if secret.count == AuthorityNode.fileNames.count {
            self = .download
        } else if !secret.isEmpty {
            self = .wait(voters.names.filter { $0 != voters.own })
        } else if voters.isFirst {
            let missing = voters.names.dropFirst().filter { !empty.contains($0) }
            self = missing.isEmpty ? .create : .wait(Array(missing))
        } else {
            self = empty.contains(voters.own) ? .wait([voters.names[0]]) : .reportEmpty
        }
    }
}
