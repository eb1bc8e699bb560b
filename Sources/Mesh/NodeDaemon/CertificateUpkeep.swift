// Renews a node's certificate before it expires, and reloads its TLS files when they change.
import CommandSupport
import Gossip
import Logging
import MeshAccess
import NodeState
import PKI
import PeerConnections

struct CertificateUpkeep {
    /// The time between two checks of whether the certificate is due for renewal.
    private static let renewalInterval = Duration.seconds(60)
    /// The wait before the first check. It doubles with each check, while the node finds the peer that has the CA key.
    private static let renewalStart = Duration.seconds(3)

    private let trust: NodeTrust
    private let links: PeerLinks
    private let view: MeshView
    private let gossip: NodeGossip
    private let ownRegistry: NodeRegistry
    private let dashboard: NodeDashboard?
    private let logger: Logger

    init(of node: NodeProcess) {
        trust = node.trust
        links = node.peering.links
        view = node.peering.view
        gossip = node.peering.gossip
        ownRegistry = node.transfers.registry
        dashboard = node.dashboard
        logger = node.logger
    }

    func renewWhenDue() async {
        let ask = CertificateRenewal.asking(over: links)
        var pause = Self.renewalStart
        while (try? await Task.sleep(for: pause)) != nil {
            pause = min(pause * 2, Self.renewalInterval)
            do {
                switch try await trust.certificates.renew(from: view.nearest, ask) {
                case .notDue: break
                case .renewed(let peer, let giver):
                    logger.notice(
                        "the certificate was renewed", metadata: ["peer": "\(giver)", "until": "\(peer.notAfter)"])
                case .failed(let reason):
                    logger.warning("certificate renewal is due but failed", metadata: ["reason": "\(reason)"])
                }
            } catch {
                logger.error("certificate renewal failed", metadata: ["reason": "\(error)"])
            }
        }
    }

    /// Reads the files when they changed, and at once when a signal asks for it.
    func followFiles(_ reloads: ReloadSignals) async {
        await FileMarks.follow({ trust.files.paths + ownRegistry.paths + (dashboard?.paths ?? []) }, reloads, reload)
    }

    /// New certificates and deny lists are used for new connections.
    private func reload() -> Bool {
        do {
            let read = try trust.reload()
            gossip.rekey(read.leaf, read.key)
            try ownRegistry.reload()
            try dashboard?.reload()
            logger.notice("certificates reloaded", metadata: ["until": "\(read.peer.notAfter)"])
            return true
        } catch {
            logger.error("cannot reload certificates", metadata: ["reason": "\(error)"])
            return false
        }
    }
}
