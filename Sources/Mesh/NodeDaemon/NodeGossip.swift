// What a node tells its peers of itself, and hears of them: the machines of gossip with their clock, keys and links.
import BlobStore
import CommandSupport
import Gossip
import Logging
import MeshAccess
import MeshProtocol
import NodeState
import PKI
import PeerConnections
import Settings
import Synchronization
import SystemPackage
import Tasks

struct NodeGossip {
    let name: NodeName
    let member: Member
    /// What the node says of itself.
    let card: OwnNodeInfo
    let availability: AvailabilityKeeper
    private let signer: CertifiedRecords

    init(
        _ settings: NodeSettings, _ card: MemberInfo, _ trust: NodeTrust, _ links: PeerLinks, _ view: MeshView,
        _ logger: Logger
    ) throws {
        guard let name = NodeName(settings.name) else { throw UsageError("invalid node name \(settings.name)") }
        self.name = name
        signer = CertifiedRecords(
            key: trust.key, authority: try AuthorityCertificate(file: FilePath(trust.files.authority)))
        let clock = ContinuousClock()
        let start = clock.now
        let reading: @Sendable () -> Gossip.ClockReading = {
            Gossip.ClockReading(
                moment: Moment(nanoseconds: start.duration(to: clock.now).nanoseconds),
                wallMilliseconds: Clock.milliseconds())
        }
        let gossip = GossipLinks(links)
        let swim = Swim(
            name: name, card: card, incarnation: UInt64(Clock.milliseconds()), signer: signer, seed: Self.seed,
            at: reading())
        for row in swim.rows { view.note(row) }
        member = Member(swim, world: .of(gossip, view, reading, logger))
        self.card = OwnNodeInfo(card, member)
        let holdings = Holdings(
            name: name, key: card.key, epoch: UInt64(Clock.milliseconds()), signer: signer, seed: Self.seed,
            at: reading().moment)
        availability = AvailabilityKeeper(holdings, world: .of(gossip, view, reading, logger))
    }

    /// How often the view gets new round trips. It hears of other changes at once.
    private static let refreshInterval = Duration.seconds(5)

    /// Runs until it is cancelled.
    func run(refreshing view: MeshView) async {
        await withDiscardingTaskGroup { group in
            group.addTask { await member.run() }
            group.addTask { await availability.run() }
            while await Ticks.next(Self.refreshInterval) { await member.show { view.refresh($0) } }
        }
    }

    private static var seed: UInt64 { .random(in: .min ... .max) }

    /// What this node says of itself is signed with the key of its newest certificate.
    func rekey(_ leaf: [UInt8], _ key: NodeKey) {
        signer.replace(by: key)
        card.change { $0.key = leaf }
        availability.tell(.rekeyed(leaf))
    }
}

extension Member.World {
    fileprivate static func of(
        _ gossip: GossipLinks, _ view: MeshView, _ reading: @escaping @Sendable () -> Gossip.ClockReading,
        _ logger: Logger
    ) -> Self {
        Self(
            send: { await gossip.send($0, to: $1) },
            hear: { effect in
                switch effect {
                case .changed(let row):
                    view.note(row)
                    logger.notice("member state changed", metadata: ["peer": "\(row.name)", "state": "\(row.state)"])
                case .warn(let warning):
                    logger.warning("\(warning.text)", metadata: ["peer": "\(warning.node)"])
                case .send: break
                }
            }, reading: reading, sleep: { try await Task.sleep(for: $0) })
    }
}

extension AvailabilityKeeper.World {
    fileprivate static func of(
        _ gossip: GossipLinks, _ view: MeshView, _ reading: @escaping @Sendable () -> Gossip.ClockReading,
        _ logger: Logger
    ) -> Self {
        Self(
            send: { await gossip.send($0, to: $1, in: view) },
            hear: { effect in
                switch effect {
                case .liar(let node):
                    logger.warning(
                        "peer advertised content it lacks; deprioritized", metadata: ["peer": "\(node)"])
                case .warn(let node, let text): logger.warning("\(text)", metadata: ["peer": "\(node)"])
                case .send: break
                }
            }, distance: { view.distance(to: $0) }, moment: { reading().moment },
            sleep: { try await Task.sleep(for: $0) })
    }
}

extension HeldDigest {
    init(_ item: StoreWatch.Item) {
        switch item {
        case .step(let digest): self.init(step: digest)
        case .layer(let diffID): self.init(layer: diffID)
        case .blob(let digest): self.init(blob: digest)
        }
    }
}

/// What a node says of itself: each change goes round.
final class OwnNodeInfo: Sendable {
    private let card: Mutex<MemberInfo>
    private let member: Member

    init(_ card: MemberInfo, _ member: Member) {
        self.card = Mutex(card)
        self.member = member
    }

    func change(_ change: (inout MemberInfo) -> Void) {
        card.withLock { card in
            let before = card
            change(&card)
            if card != before { member.tell(.changed(card)) }
        }
    }
}
