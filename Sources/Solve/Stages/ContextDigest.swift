// Computes the digest of the files that patterns select from a context.
import Digests

/// The digest is the same for the client that reads the project and for a node that is sent its files. It is SHA-256
/// over the path, kind and content of each file, in their order. The content is git's object id, or the SHA-256 of the
/// bytes where git has none. Permissions count where there are any, and so do the directories that have them.
package struct ContextDigest: ~Copyable {
    /// In the place of a `ContextEntry.Kind`.
    private static let folderKind: UInt8 = 0

    private var hasher = Digests.Hasher(.sha256)

    package init() {}

    /// `path` from the context's folder; `content` has 20 or 32 bytes, and its length is hashed before it.
    package mutating func add(
        path: [UInt8], kind: ContextEntry.Kind, content: [UInt8], isGit: Bool, permissions: UInt32? = nil
    ) {
        add(path, kind: kind.rawValue, content, isGit: isGit, permissions)
    }

    package mutating func add(_ folder: ContextDirectory) {
        guard let permissions = folder.permissions else { return }
        add(folder.path, kind: Self.folderKind, [], isGit: false, permissions)
    }

    private mutating func add(_ path: [UInt8], kind: UInt8, _ content: [UInt8], isGit: Bool, _ permissions: UInt32?) {
        let flags: UInt8 = (isGit ? 1 : 0) | (permissions == nil ? 0 : 2)
        hasher.update(path)
        hasher.update([0, kind, flags, UInt8(truncatingIfNeeded: content.count)])
        hasher.update(content)
        guard let permissions else { return }
        hasher.update([UInt8(truncatingIfNeeded: permissions >> 8), UInt8(truncatingIfNeeded: permissions)])
    }

    package consuming func finish() -> String { BlobDigest(finishing: hasher).hex }
}

extension ShippedContext {
    package var name: String {
        var name = ContextDigest()
        for entry in entries {
            name.add(
                path: entry.path, kind: entry.kind, content: entry.objectID ?? entry.digest.rawBytes,
                isGit: entry.objectID != nil, permissions: entry.permissions)
        }
        for folder in folders { name.add(folder) }
        return name.finish()
    }
}
