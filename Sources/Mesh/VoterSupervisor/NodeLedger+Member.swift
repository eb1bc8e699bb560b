// Runs a voter's etcd member, checks its health and follows changes of the membership.
package import Etcd
import Ledgers
import Logging
package import MeshProtocol
import Synchronization

/// This is the last known state of a node's part in the ledger. Status and metrics show it, and it can be one health
/// check old.
package struct VoterHealth: Hashable, Sendable {
    package var part = VoterPart.none
    package var isOpen = false
    package var member: MemberStatus?
    /// All members, as this one knows them.
    package var members: [LedgerMember] = []
    package var alarms: [String] = []
    /// Of this node's member, since the node runs.
    package var starts = 0
    /// The member answers nobody: its database is being defragmented.
    var makesRoom = false

    /// The status word during defragmentation. Users see it, and other voters wait for their turn by it.
    static let roomWord = "makes room"

    package var isWell: Bool { isOpen && agrees }

    /// A proposal would be recorded now. etcd takes no writes under any alarm.
    package var acceptsPublications: Bool { isWell && alarms.isEmpty && !makesRoom }

    package var isLeader: Bool { member.map { $0.leader == $0.member } ?? false }

    /// It has a vote, and knows of a leader.
    package var agrees: Bool { member.map { !$0.isLearner && $0.leader != 0 } ?? false }

    /// One word for people: `weft mesh status` shows it.
    package func word(isForeign: Bool) -> String {
        switch part {
        case .none where !isForeign, .removed: return ""
        case .lost: return "lost"
        default: break
        }
        guard let member else { return "down" }
        if makesRoom { return Self.roomWord }
        if !alarms.isEmpty { return alarms.joined(separator: "+") }
        if member.isLearner { return "learner" }
        if member.leader == 0 { return "no quorum" }
        guard isOpen else { return "not made" }
        return isLeader ? "leader" : "voter"
    }
}

extension VoterPart {
    /// The error message for a state in which no member runs, although the config or the disk names this voter.
    package func words(_ voter: NodeVoter) -> String? {
        switch self {
        case .lost:
            "the data of voter \(voter.name) is missing from \(voter.folder.data); an existing member must not restart "
                + "empty. Run `weft mesh voter replace \(voter.name)` to rejoin it as a new member; the other voters "
                + "keep running"
        case .removed where voter.named.contains(voter.name):
            "\(voter.name) is no longer a voter: remove it from `ledger.voters` in its config, or add it back with "
                + "`weft mesh voter add \(voter.name)`"
        case .none, .removed, .begins, .joins, .goesOn: nil
        }
    }
}

extension NodeLedger {
    /// The interval between health checks. It is shorter for an unhealthy member, so that its recovery is noticed at
    /// once.
    private static let healthPause = Duration.seconds(2)
    private static let illnessPause = Duration.milliseconds(200)
    private static let healthLimit = Duration.seconds(2)

    package var health: VoterHealth { state.withLock { $0.health } }

    package var word: String { health.word(isForeign: voter == nil) }

    /// Runs the member until it fails permanently, is removed or is stopped.
    package func run(
        _ configuration: MemberConfiguration, _ voter: NodeVoter, _ client: EtcdClient
    ) async -> Result<Void, any Error> {
        let member = EtcdMember(
            configuration, client: client,
            log: { [logger] in logger.log(level: EtcdLine.level($0), "etcd: \($0)") },
            tell: { [weak self] in self?.hear($0, voter) })
        do {
            try await member.run()
            return .success(())
        } catch is MemberRemoved {
            logger.notice("this node is no longer a voter: it was removed from the etcd cluster")
            return Result { try voter.folder.leave() }
        } catch { return .failure(error) }
    }

    private func hear(_ news: MemberNews, _ voter: NodeVoter) {
        switch news {
        case .started(let process):
            state.withLock { $0.health.starts += 1 }
            logger.notice("etcd member started", metadata: ["process": "\(process)"])
        case .ready:
            logger.notice("the ledger has quorum")
            do { try voter.folder.write(.joined) } catch {
                logger.error("cannot record that this voter joined", metadata: ["reason": "\(error)"])
            }
        case .ended(let code, let pause):
            settleReserve(voter)
            logger.warning("etcd member exited", metadata: ["code": "\(code)", "next": "\(pause)"])
        }
    }

    func watchHealth(_ client: EtcdClient) async {
        var upkeep = ContinuousClock.now - Self.upkeepPause
        var isShort = false
        while !Task.isCancelled {
            let member = await memberStatus(client)
            let alarms = member?.errors.isEmpty == false ? (try? await client.alarms().map(\.kind)) ?? [] : []
            let before = state.withLock { state in
                defer {
                    state.health.member = member
                    state.health.alarms = Array(Set(alarms)).sorted()
                }
                return state.health
            }
            for alarm in alarms where !before.alarms.contains(alarm) {
                logger.error("etcd member raised alarm \(alarm)")
            }
            if let voter, let member {
                settleReserve(voter)
                isShort = noteRoom(member, voter, wasShort: isShort)
                await follow(member, voter, client)
                if upkeep.duration(to: .now) >= Self.upkeepPause, await makesRoom(member, voter, client) {
                    upkeep = .now
                }
            }
            try? await Task.sleep(for: health.isWell ? Self.healthPause : Self.illnessPause)
        }
    }

    /// An external etcd serves as long as one of its endpoints has a leader.
    private func memberStatus(_ client: EtcdClient) async -> MemberStatus? {
        var answer: MemberStatus?
        for endpoint in endpoints where (answer?.leader ?? 0) == 0 {
            answer = (try? await client.status(of: endpoint, limit: Self.healthLimit)) ?? answer
        }
        return answer
    }

    private func makesRoom(_ member: MemberStatus, _ voter: NodeVoter, _ client: EtcdClient) async -> Bool {
        do { return try await makeRoom(member, voter, client) } catch {
            if !Task.isCancelled { logger.warning("etcd defragmentation failed", metadata: ["reason": "\(error)"]) }
            return true
        }
    }

    /// Follows the membership: the leader promotes learners that are in sync, and each node tells the mesh whether it
    /// votes.
    private func follow(_ member: MemberStatus, _ voter: NodeVoter, _ client: EtcdClient) async {
        guard let members = try? await client.members().map(LedgerMember.init) else { return }
        let before = state.withLock { state in
            defer { state.health.members = members }
            return state.health.members
        }
        voter.world.votes(!member.isLearner)
        let names = members.map(\.name).sorted()
        if before != members, !voter.named.isEmpty, names != voter.named.sorted() {
            logger.notice(
                "the current voters differ from the initial voters in the config",
                metadata: ["voters": "\(names.joined(separator: " "))"])
        }
        do {
            // A member is listed only after its removal, which may need its own vote.
            let current = Set(members.map(\.name) + [voter.name])
            try voter.crl.update(revoking: voter.world.revokedNames().filter { !current.contains($0) })
        } catch { logger.warning("cannot update etcd's revocation list", metadata: ["reason": "\(error)"]) }
        guard member.leader != 0 else { return }
        let isRevoked = voter.world.isRevoked
        for repair in MembershipRepair.due(among: members, own: member.member, url: voter.url, isRevoked: isRevoked) {
            await repair.apply(client, logger)
        }
        guard member.leader == member.member else { return }
        for learner in members where learner.isLearner && !isRevoked(learner.name) {
            do {
                try await client.promoteMember(learner.id)
                logger.notice("learner promoted to voter", metadata: ["voter": "\(learner.name)"])
            } catch { logger.info("learner is not in sync yet", metadata: ["reason": "\(error)"]) }
        }
    }
}

extension LedgerMember {
    init(_ peer: EtcdPeer) {
        self.init(
            name: peer.name, id: peer.id, url: peer.peerURLs.first ?? "", isLearner: peer.isLearner,
            isStarted: !peer.clientURLs.isEmpty)
    }
}

/// etcd logs one JSON object per line. This maps its levels to lower ones of the node's log.
enum EtcdLine {
    static func level(_ line: String) -> Logger.Level {
        if line.contains(#""level":"warn""#) { return .info }
        if line.contains(#""level":"error""#) || line.contains(#""level":"fatal""#)
            || line.contains(#""level":"panic""#)
        {
            return .warning
        }
        return .debug
    }
}
