// Wires `LedgerService` and `NodeVoter` to a node's config and its view of the mesh.
import CommandSupport
import Gossip
package import LedgerRPC
import Ledgers
import MeshProtocol
package import NodeState
import PKI
package import PeerConnections
import RPC
package import Settings
import Synchronization
package import Transport

extension LedgerService {
    /// - Parameter buildClass: finds a class among those that are in force.
    package init(
        _ settings: NodeSettings, _ ledger: NodeLedger, _ view: MeshView, _ refusals: Refusals, configs: ConfigCache,
        buildClass: @escaping @Sendable (String) -> BuildClass?
    ) {
        self.init(
            LedgerService.World(
                voters: { Self.voters(settings, view) }, ledger: { try await ledger.current() },
                initialise: { try await ledger.initialise($0) },
                names: { ledger.names(of: $0) },
                mayPublish: { buildClass($0)?.mayPublish(to: $1, from: $2.repository) ?? false },
                administration: LedgerService.Administration(
                    isNamed: !settings.administrators.isEmpty,
                    isAllowed: { peer in settings.administrators.contains { $0.names(peer) } },
                    status: { await ledger.status() }, admit: { try await ledger.admit($0) },
                    dismiss: { try await ledger.dismiss($0) }, join: { try await ledger.join($0) },
                    restore: { try await ledger.restore($0, of: $1) }, keys: { try await ledger.keys() }),
                refusals: refusals,
                proposed: { end in ledger.state.withLock { $0.proposals[end, default: 0] += 1 } },
                now: Clock.milliseconds, configs: configs))
    }

    /// Returns the nodes that announce a vote or, while there is none, the initial voters of the config.
    private static func voters(_ settings: NodeSettings, _ view: MeshView) -> [LedgerVoter] {
        if case .etcd = settings.ledger {
            return [LedgerVoter(name: settings.name, address: settings.peers?.advertise.description ?? "")]
        }
        let known = view.voters
        guard known.isEmpty, case .voters(let names, _) = settings.ledger else { return known }
        return names.map { name in
            let own = name == settings.name ? settings.peers?.advertise.description : nil
            return LedgerVoter(name: name, address: own ?? view.address(of: name)?.description ?? "")
        }
    }
}

extension MeshView {
    /// Present ones first.
    fileprivate var voters: [LedgerVoter] {
        let rows = rows.filter(\.card.isVoter)
        let ordered = rows.filter(\.state.isPresent) + rows.filter { !$0.state.isPresent }
        return ordered.prefix(LedgerLimits.votersMax).map {
            LedgerVoter(name: $0.name.text, address: $0.card.peerAddress)
        }
    }
}

extension NodeVoter.World {
    package init(_ view: MeshView, _ links: PeerLinks, votes: @escaping @Sendable (Bool) -> Void) {
        self.init(
            peer: { view.address(of: $0).map { Endpoint(host: $0.host, port: $0.port) } },
            voters: { names in
                var statuses: [VoterStatus] = []
                let asked = Set(names + view.voters.map(\.name))
                for place in view.nearest where asked.contains(place.name) {
                    let answer = try await links.node(at: place.address).desk.ledger(LedgerQuery(.status))
                    if case .status(let status) = answer, !status.members.isEmpty { statuses.append(status) }
                }
                return statuses
            }, votes: votes,
            isRevoked: { name in
                let list = links.denied.signed.current
                let peer = view.certificate(of: name).flatMap { try? CertifiedPeer(der: $0) }
                return list.isDenied(name: name) || peer.flatMap(list.isDenied) != nil
            }, revokedNames: { links.denied.signed.current.deniedNames })
    }
}
