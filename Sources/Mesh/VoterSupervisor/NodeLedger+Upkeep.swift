// Keeps a voter's database within its quota, and keeps disk space in reserve for it.
import Etcd
import Logging
import MeshProtocol
import Settings
import Synchronization

extension NodeLedger {
    /// The least time between two defragmentations: the member answers no request during one.
    static let upkeepPause = Duration.seconds(60)

    /// False when there was nothing to do, or it is another voter's turn.
    func makeRoom(_ member: MemberStatus, _ voter: NodeVoter, _ client: EtcdClient) async throws -> Bool {
        let alarms = member.errors.isEmpty ? [] : try await client.alarms().filter { $0.kind == "NOSPACE" }
        if member.leader == member.member { try await endAlarmsOfOthers(alarms, client) }
        let alarm = alarms.first { $0.member == member.member }
        let quota = Int64(voter.own.quota)
        let steps = MemberUpkeep.steps(
            size: member.databaseBytes, used: member.databaseBytesInUse, quota: quota, isFull: alarm != nil)
        guard !steps.isEmpty else { return false }
        // A full member does not wait for its turn: until it has free space, no voter accepts publications.
        if alarm == nil, await !hasTurn(member, voter) { return false }
        state.withLock { $0.health.makesRoom = true }
        defer { state.withLock { $0.health.makesRoom = false } }
        // A voter that began at the same moment has announced that by now.
        if alarm == nil, await !hasTurn(member, voter) { return false }
        let size = try await perform(steps, member, client)
        guard let alarm else { return true }
        if MemberUpkeep.mayWrite(size: size, quota: quota) {
            try await client.disarm(alarm)
            logger.notice("the ledger accepts publications again")
        } else {
            logger.error("the ledger quota is exceeded: raise `ledger.quota` in all voters' configs")
        }
        return true
    }

    private func hasTurn(_ member: MemberStatus, _ voter: NodeVoter) async -> Bool {
        let health = health
        guard health.agrees, let others = try? await voter.world.voters(health.members.map(\.name)) else {
            return false
        }
        return DefragmentationTurn.has(member.member, among: health.members, others)
    }

    /// Gives the bytes of the database afterwards.
    private func perform(
        _ steps: [MemberUpkeep.Step], _ member: MemberStatus, _ client: EtcdClient
    ) async throws -> Int64 {
        for step in steps {
            switch step {
            case .compact: _ = try await client.compact(before: member.revision)
            case .defragment: try await client.defragment(endpoint)
            }
        }
        let size = try await client.status(of: endpoint).databaseBytes
        logger.notice("etcd defragmentation freed space", metadata: ["bytes": "\(member.databaseBytes - size)"])
        return size
    }

    /// etcd keeps the alarm of a member that was removed, and takes no writes while there is one.
    private func endAlarmsOfOthers(_ alarms: [EtcdAlarm], _ client: EtcdClient) async throws {
        guard !alarms.isEmpty else { return }
        let members = try await client.members().map(\.id)
        for alarm in alarms where !members.contains(alarm.member) { try await client.disarm(alarm) }
    }

    /// Logs when the records come near the quota, and when they no longer are. Returns whether they are near it.
    func noteRoom(_ member: MemberStatus, _ voter: NodeVoter, wasShort: Bool) -> Bool {
        let used = member.databaseBytesInUse
        let quota = Int64(voter.own.quota)
        let isShort = MemberUpkeep.isShort(used: used, quota: quota)
        if isShort, !wasShort {
            logger.warning("\(LowLedgerSpace.warning)", metadata: ["bytes": "\(used)", "quota": "\(quota)"])
        } else if wasShort, !isShort {
            logger.notice("ledger quota usage is back to normal", metadata: ["bytes": "\(used)"])
        }
        return isShort
    }

    /// etcd exits on a full disk. Releasing the reserve lets it start again.
    func settleReserve(_ voter: NodeVoter) {
        do {
            switch try voter.folder.reserve.settle() {
            case .givenUp:
                logger.error("the ledger's disk is full and its reserved space was released: free disk space soon")
            case .made, nil: break
            }
        } catch { logger.warning("cannot reserve disk space for the ledger", metadata: ["reason": "\(error)"]) }
    }
}
