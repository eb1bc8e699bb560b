// A voter's member of etcd while it runs: what it says, how it is, and who the others are.
import Etcd
import Ledgers
import Logging
import Mesh
import Synchronization

/// What is known of a node's part in the ledger, for status and metrics.
struct VoterHealth: Hashable, Sendable {
    var part = VoterPart.none
    var isOpen = false
    var member: MemberStatus?
    /// All members, as this one knows them.
    var members: [LedgerMember] = []
    var alarms: [String] = []
    /// Of this node's member, since the node runs.
    var starts = 0
    /// The member answers nobody: its database is being defragmented.
    var makesRoom = false

    /// For people, and for voters that would be next.
    static let roomWord = "makes room"

    var isWell: Bool { isOpen && agrees }

    var isLeader: Bool { member.map { $0.leader == $0.member } ?? false }

    /// It has a vote, and knows of a leader.
    var agrees: Bool { member.map { !$0.isLearner && $0.leader != 0 } ?? false }

    /// One word for people: `weft mesh status` shows it.
    func word(isForeign: Bool) -> String {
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
    /// What is to be said of a part in which no member runs, though the config or the disk speaks of one.
    func words(_ voter: NodeVoter) -> String? {
        switch self {
        case .lost:
            "the data of the voter \(voter.name) is gone from \(voter.folder.data), and it was one of the ledger: it must not "
                + "begin anew. `weft mesh voter replace \(voter.name)` takes it in as a new one; the others go on meanwhile"
        case .removed where voter.named.contains(voter.name):
            "\(voter.name) is no voter of the ledger any more: take it from `ledger.voters` of its config, or take it in again "
                + "with `weft mesh voter add \(voter.name)`"
        case .none, .removed, .begins, .joins, .goesOn: nil
        }
    }
}

extension NodeLedger {
    /// Between two looks at how the member is, and at one that is not well: who waits for it hears at once.
    private static let healthPause = Duration.seconds(2)
    private static let illnessPause = Duration.milliseconds(200)
    private static let healthLimit = Duration.seconds(2)

    var health: VoterHealth { state.withLock { $0.health } }

    var word: String { health.word(isForeign: voter == nil) }

    /// Until it ends for good, or is stopped.
    func run(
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
            logger.notice("this node is no voter of the ledger any more: the others took it out")
            return Result { try voter.folder.leave() }
        } catch { return .failure(error) }
    }

    private func hear(_ news: MemberNews, _ voter: NodeVoter) {
        switch news {
        case .started(let process):
            state.withLock { $0.health.starts += 1 }
            logger.notice("the ledger's member runs", metadata: ["process": "\(process)"])
        case .ready:
            logger.notice("the ledger's voters agree")
            do { try voter.folder.write(.joined) } catch {
                logger.error("that this voter has joined was not noted", metadata: ["reason": "\(error)"])
            }
        case .ended(let code, let pause):
            settleReserve(voter)
            logger.warning("the ledger's member ended", metadata: ["code": "\(code)", "next": "\(pause)"])
        }
    }

    func watchHealth(_ client: EtcdClient) async {
        var upkeep = ContinuousClock.now - Self.upkeepPause
        var isShort = false
        while !Task.isCancelled {
            let member = try? await client.status(of: endpoint, limit: Self.healthLimit)
            let alarms = member?.errors.isEmpty == false ? (try? await client.alarms().map(\.kind)) ?? [] : []
            let before = state.withLock { state in
                defer { (state.health.member, state.health.alarms) = (member, Array(Set(alarms)).sorted()) }
                return state.health
            }
            for alarm in alarms where !before.alarms.contains(alarm) {
                logger.error("the ledger's member has the alarm \(alarm)")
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

    private func makesRoom(_ member: MemberStatus, _ voter: NodeVoter, _ client: EtcdClient) async -> Bool {
        do { return try await makeRoom(member, voter, client) } catch {
            logger.warning("the ledger's database gave back no room", metadata: ["reason": "\(error)"])
            return true
        }
    }

    /// Members come and go: the leader gives a vote to who has the data, and each tells the mesh whether it has one.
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
                "the ledger's voters are others than those that the config begins it with",
                metadata: ["voters": "\(names.joined(separator: " "))"])
        }
        guard member.leader == member.member else { return }
        for learner in members where learner.isLearner {
            do {
                try await client.promoteMember(learner.id)
                logger.notice("a voter more", metadata: ["voter": "\(learner.name)"])
            } catch { logger.info("a voter has yet to get the data", metadata: ["reason": "\(error)"]) }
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

/// etcd's own log: JSON, a line each.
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
