// Opens a node's store.
import BlobStore
import FoundationEssentials
import Linux
import Logging
import PKI
import SystemPackage

/// `NodeStore` creates the store if necessary. For a rootless node it gives the top directories to a subordinate ID.
enum NodeStore {
    static func open(_ path: String, _ logger: Logger) throws -> Store {
        let user = Rootless.fileOwner
        if user == nil {
            try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        } else {
            // The directories above it are the user's.
            try CertificateFiles.makeFolder(FilePath(path))
        }
        // First: it refuses the store of the user's own builds, whose owners must not change.
        let store = try Store(root: FilePath(path)) { logger.info("\($0)") }
        if let user { try take(path, from: user) }
        return store
    }

    /// Steps pass through the store's top directories, as their owner. The user owns them in a new store, and in that of a node
    /// that had no slots.
    private static func take(_ path: String, from user: FileOwner) throws {
        let root = try Kernel.openDirectory(FileName(path + "/."))
        for name in try Kernel.names(in: root) + ["."] {
            guard let status = try Kernel.status(name, at: root), status.kind == .directory, status.owner == user.uid
            else { continue }
            try Kernel.chown(name, at: root, .root)
        }
    }
}
