// Runs `WorkerPool` on the first node, and removes the certificates of forgotten workers from the CA directory.
import CommandSupport
import FoundationEssentials
import Gossip
import Linux
package import Logging
import MeshAdmin
package import NodeState
import PKI
import SystemPackage

package enum WorkerExpiry {
    private static let interval = Duration.seconds(5)

    /// Until the task is cancelled.
    package static func run(_ directory: EnrollmentDirectory, _ view: MeshView, _ logger: Logger) async {
        while (try? await Task.sleep(for: interval)) != nil {
            guard (try? directory.read().pool) != nil else { continue }
            do {
                for name in try await onOwnThread({ _ in try expire(directory, view) }) {
                    logger.notice("forgot a worker that is gone", metadata: ["peer": "\(name)"])
                }
            } catch { logger.warning("cannot forget workers", metadata: ["reason": "\(error)"]) }
        }
    }

    private static func expire(_ directory: EnrollmentDirectory, _ view: MeshView) throws -> [String] {
        try directory.update { state in
            let present = Set(view.rows.filter(\.state.isPresent).map(\.name.text))
            let gone = state.pool?.step(present: present, now: Clock.seconds) ?? []
            guard !gone.isEmpty else { return [] }
            for entry in directory.files.entries() where entry.role == .node && gone.contains(entry.name) {
                // An administrator has issued a key for it since: it is permanent.
                let keys = [entry.files.key, entry.folder.appending(LedgerFile.keyName)]
                guard !keys.contains(where: CertificateFiles.exists) else { continue }
                try FileManager.default.removeItem(atPath: entry.folder.string)
            }
            return gone
        }
    }
}
