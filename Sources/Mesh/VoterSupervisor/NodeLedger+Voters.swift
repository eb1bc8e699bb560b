// Carries out an administrator's requests to add and remove voters, and lets this node join as one.
import Etcd
import Ledgers
import Logging
import MeshProtocol
import Settings
import Synchronization

extension NodeLedger {
    /// Asks etcd for the current members, and falls back on those of the last health check.
    func status() async -> VoterStatus {
        let (health, client) = state.withLock { ($0.health, $0.client) }
        var status = VoterStatus()
        status.word = word
        status.agrees = health.agrees
        status.url = voter?.url ?? ""
        status.hasFiles = voter?.folder.hasFiles ?? true
        status.isCandidate = health.part == .none && voter?.folder.hasFiles == true
        status.databaseBytes = health.member?.databaseBytes ?? 0
        status.usedBytes = health.member?.databaseBytesInUse ?? 0
        status.quotaBytes = Int64(voter?.own.quota ?? 0)
        status.alarms = health.alarms
        let members = (try? await client?.members().map(LedgerMember.init)) ?? health.members
        status.members = Array(members.prefix(LedgerLimits.membersMax))
        return status
    }

    private func refuseForeign() throws(LedgerError) {
        guard voter == nil else { return }
        throw .refused("the ledger uses an external etcd: change its members with etcdctl")
    }

    /// Adds a node's member as a learner. It is idempotent.
    func admit(_ url: String) async throws -> VoterStatus {
        try refuseForeign()
        return try await change { client in
            let members = try await client.members()
            guard !members.contains(where: { $0.peerURLs.contains(url) }) else { return }
            guard members.count < LedgerLimits.votersMax else {
                throw LedgerError.refused("the ledger has \(members.count) voters and is at its limit")
            }
            _ = try await client.addMember(peerURLs: [url], asLearner: true)
        }
    }

    /// Removes a member. It is idempotent.
    func dismiss(_ member: UInt64) async throws -> VoterStatus {
        try refuseForeign()
        return try await change { client in _ = try await client.removeMember(member) }
    }

    private func change(_ body: (EtcdClient) async throws -> Void) async throws -> VoterStatus {
        let client = try requireClient()
        do {
            try await body(client)
            return await status()
        } catch let error as EtcdError {
            // etcd refuses changes while a member is unhealthy or another change is under way. That is a transient
            // error.
            let passes = error.reason.contains("unhealthy") || error.reason.contains("too many learner")
            guard case .refused = error.kind, !passes else { throw LedgerError.unavailable(error.reason) }
            throw LedgerError.refused("etcd rejected the membership change: \(error.reason)")
        }
    }

    /// Starts a new member among those of the request. Any data of this node is from a removed member, and is deleted.
    func join(_ order: VoterAssignment) async throws -> VoterStatus {
        try refuseForeign()
        guard let voter else { return await status() }
        guard !health.agrees else { throw LedgerError.refused("\(voter.name) is a healthy voter") }
        guard order.files != nil || voter.folder.hasFiles else {
            throw LedgerError.refused("\(voter.name) has no ledger certificate")
        }
        try voter.folder.join(order)
        state.withLock { state in
            state.orders += 1
            state.health.part = .joins(VoterCircle(token: order.token, members: order.members))
        }
        logger.notice("this node is joining the ledger as a voter")
        return await status()
    }
}
