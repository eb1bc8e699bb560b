// Keeps the revocation list with which this voter's etcd refuses the certificates of revoked nodes.
import Linux
import PKI
import Synchronization
import SystemPackage

/// The list is replaced atomically, because etcd reads it at each handshake and refuses every peer while it is missing
/// or damaged.
final class VoterCRL: Sendable {
    private let path: FilePath
    private let written = Mutex<[String]?>(nil)

    init(in directory: FilePath) { path = directory.appending("revoked.crl") }

    /// Returns the path for etcd's start, or nil if there is no file and none can be written: a full disk must not cost
    /// the quorum.
    func prepare() -> FilePath? {
        if !CertificateFiles.exists(path) { try? update(revoking: []) }
        return CertificateFiles.exists(path) ? path : nil
    }

    func update(revoking names: [String]) throws {
        try written.withLock { written in
            guard written != names || !CertificateFiles.exists(path) else { return }
            try AtomicFile.write(try LedgerCRL.der(revoking: names), to: path, durability: .content)
            written = names
        }
    }
}
