// How voters come and go: what an administrator asks a voter, and the node that becomes one.
import Etcd
import Ledgers
import Logging
import MeshProtocol
import Settings
import Synchronization

extension NodeLedger {
    /// With the members as they are now, and not at the last look.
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

    /// Takes in a node's member, that gets the data first. Done twice it is done once.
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

    /// Done twice it is done once.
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
            // While one of them is not well, or a change is under way, etcd changes nothing: that passes.
            let passes = error.reason.contains("unhealthy") || error.reason.contains("too many learner")
            guard case .refused = error.kind, !passes else { throw LedgerError.unavailable(error.reason) }
            throw LedgerError.refused("etcd rejected the membership change: \(error.reason)")
        }
    }

    /// This node starts a new member among those of the order; whatever it had is of a member that is no more.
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
