// The files of a build context by their names and digests: what a node must have to COPY from it.
package import Digests

/// One entry of a context: path from the context's folder, `/` between parts, no `.` or `..`, not absolute.
package struct ContextEntry: Hashable, Sendable {
    package enum Kind: UInt8, Sendable {
        case file = 1
        case executable = 2
        case link = 3
        /// Its digest is that of no bytes.
        case fifo = 4
    }

    package let path: [UInt8]
    package let kind: Kind
    /// SHA-256 of the bytes, or of the link's target: a git id of SHA-1 is no name to trust between builders.
    package let digest: BlobDigest
    /// Git's name of the same bytes, 20 or 32 bytes, which is in the names of steps; nil for a file that is not git's.
    package let objectID: [UInt8]?
    /// Unix seconds of its last change where the client has it; in no name. Nil: not known.
    package let modified: Int64?
    /// The lowest 12 bits of the mode; nil for a link, and where `kind` decides as in git.
    package var permissions: UInt32?

    package static let permissionsMax: UInt32 = 0o7777
    /// The year 9999: whatever is later is no time.
    package static let modifiedMax: Int64 = 253_402_300_799

    /// `path` is checked where it comes from another node, not here.
    package init(path: [UInt8], kind: Kind, digest: BlobDigest, objectID: [UInt8]? = nil, modified: Int64? = nil) {
        self.path = path
        self.kind = kind
        self.digest = digest
        self.objectID = objectID
        self.modified = modified
    }
}

/// A folder of a context.
package struct ContextDirectory: Hashable, Sendable {
    /// As that of an entry; empty for the context's own folder.
    package let path: [UInt8]
    /// Unix seconds of its last change where the client has it; in no name.
    package let modified: Int64
    /// With these it exists even if it is empty, and counts in the context's name. Without, it is 0755 if it holds an entry.
    package let permissions: UInt32?

    package init(path: [UInt8], modified: Int64, permissions: UInt32? = nil) {
        self.path = path
        self.modified = modified
        self.permissions = permissions
    }
}

/// The files of one `ContextKey`.
package struct ShippedContext: Hashable, Sendable {
    package let key: ContextKey
    package let entries: [ContextEntry]
    /// Those whose times or permissions are known.
    package let folders: [ContextDirectory]

    package init(key: ContextKey, entries: [ContextEntry], folders: [ContextDirectory] = []) {
        self.key = key
        self.entries = entries
        self.folders = folders
    }
}
