// The files that say who a node is and whom it believes: renewed in time, and read again when they change.
import CommandSupport
import Gossip
import Logging
import MeshAccess
import NodeState
import PKI

extension NodeProcess {
    /// Between two looks at whether the certificate is to be renewed.
    private static let renewalInterval = Duration.seconds(60)
    /// Until the first, and twice as long until each next one: whoever has the authority's key is met meanwhile.
    private static let renewalStart = Duration.seconds(3)

    func keepCertificate() async {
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
