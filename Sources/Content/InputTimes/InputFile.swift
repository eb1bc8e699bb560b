// Describes one entry of a layer or a build context.
package import Digests
import GoCompat
package import Linux

/// An input file has only what is needed to choose the time that a step sees: its path, kind, content hash, mtime and
/// inode.
package struct InputFile: Equatable, Sendable {
    package enum Kind: UInt8, Sendable {
        case directory
        /// It hides what lower layers have below it.
        case opaqueDirectory
        case file
        case symbolicLink
        case whiteout
    }

    /// Relative, and never empty except for a file that is mounted by itself.
    package var path: [UInt8]
    package let kind: Kind
    /// A hash of its kind, its bytes and its permissions.
    package let content: UInt64
    package let modified: FileTime
    /// Equal for the names of one file in one layer; 0 for a file with one name.
    package var inode: UInt64 = 0

    package init(path: [UInt8], kind: Kind, content: UInt64, modified: FileTime) {
        self.path = path
        self.kind = kind
        self.content = content
        self.modified = modified
    }

    /// A file has the same `content` in a bind mount, a listed layer and an unpacked one. Its owner does not count, since one
    /// step often mounts a lock file that `COPY --chown` then brings for the next.
    ///
    /// - Parameter digest: that of a file's bytes or a link's target.
    package init(path: [UInt8], kind: Kind, digest: BlobDigest?, permissions: UInt32, modified: FileTime) {
        let bytes = UInt64(leading: digest?.rawBytes ?? [])
        let content: UInt64 =
            switch kind {
            case .file: Mixing.spread(bytes &+ UInt64(permissions))
            case .symbolicLink: ~bytes
            case .directory, .opaqueDirectory, .whiteout: 1
            }
        self.init(path: path, kind: kind, content: content, modified: modified)
    }

    package var isDirectory: Bool { kind == .directory || kind == .opaqueDirectory }
}

extension [UInt8] {
    /// True also for the directory itself.
    func isWithin(_ directory: [UInt8]) -> Bool { self == directory || GoPath.isStrictlyInside(self, base: directory) }
}
