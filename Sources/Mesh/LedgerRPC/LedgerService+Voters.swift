// Serves the RPCs that report on the voters, change them, and initialize or restore the ledger.
package import Ledgers
package import MeshProtocol
package import RPC

extension LedgerService {
    /// These are the administrative operations of a voter. They check no rights: `LedgerService` does that before it
    /// calls them.
    package struct Administration: Sendable {
        /// The node's config names administrators.
        package let isNamed: Bool
        package let isAllowed: @Sendable (PeerIdentity) -> Bool
        package let status: @Sendable () async -> VoterStatus
        package let admit: @Sendable (_ url: String) async throws -> VoterStatus
        package let dismiss: @Sendable (_ member: UInt64) async throws -> VoterStatus
        package let join: @Sendable (VoterAssignment) async throws -> VoterStatus
        package let restore: @Sendable (_ records: [Publication], _ repo: String) async throws -> Void
        package let keys: @Sendable () async throws -> [String]

        package init(
            isNamed: Bool, isAllowed: @escaping @Sendable (PeerIdentity) -> Bool,
            status: @escaping @Sendable () async -> VoterStatus,
            admit: @escaping @Sendable (_ url: String) async throws -> VoterStatus,
            dismiss: @escaping @Sendable (_ member: UInt64) async throws -> VoterStatus,
            join: @escaping @Sendable (VoterAssignment) async throws -> VoterStatus,
            restore: @escaping @Sendable (_ records: [Publication], _ repo: String) async throws -> Void,
            keys: @escaping @Sendable () async throws -> [String]
        ) {
            self.isNamed = isNamed
            self.isAllowed = isAllowed
            self.status = status
            self.admit = admit
            self.dismiss = dismiss
            self.join = join
            self.restore = restore
            self.keys = keys
        }
    }

    /// Returns nil for a request about records.
    func administer(_ query: LedgerQuery, _ peer: PeerIdentity) async throws -> LedgerAnswer? {
        switch query.question {
        case .voters: return .voters(world.voters())
        case .initialise:
            // A ledger that somebody else initializes would block an administrator's restore.
            if world.administration.isNamed { try requireAdministrator(peer) }
            return .epoch(try await world.initialise([query.epoch]))
        case .keys: return .keys(try await world.administration.keys())
        case .status: return .status(await world.administration.status())
        case .admit(let url):
            try requireAdministrator(peer)
            return .status(try await world.administration.admit(url))
        case .dismiss(let member):
            try requireAdministrator(peer)
            return .status(try await world.administration.dismiss(member))
        case .join(let order):
            try requireAdministrator(peer)
            return .status(try await world.administration.join(order))
        case .restore(let records):
            try requireAdministrator(peer)
            try await world.administration.restore(try records.map { try $0.publication() }, query.repo)
            return .restored
        case .succeed(let keys):
            try requireAdministrator(peer)
            return .epoch(try await world.initialise(keys))
        default: return nil
        }
    }

    private func requireAdministrator(_ peer: PeerIdentity) throws(LedgerError) {
        guard !world.administration.isAllowed(peer) else { return }
        throw refusal(of: peer, "permission denied: \(peer.name) is not in `administrators` in the node's config")
    }
}
