// Describes one entry of a layer or a build context.
import Digests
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
    /// A hash of all that a step can see of it, except its times.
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

    /// Gives a listed layer and an unpacked one the same `content` for the same file.
    ///
    /// - Parameter digest: that of a file's bytes or a link's target.
    static func content(_ digest: BlobDigest?, _ kind: Kind, permissions: UInt32, owner: FileOwner) -> UInt64 {
        guard kind == .file || kind == .symbolicLink else { return 1 }
        let metadata = [UInt32(kind.rawValue), permissions, owner.uid, owner.gid]
        return metadata.reduce(UInt64(leading: digest?.rawBytes ?? [])) { Mixing.spread($0 &+ UInt64($1)) }
    }

    package var isDirectory: Bool { kind == .directory || kind == .opaqueDirectory }
}

extension [UInt8] {
    /// True also for the directory itself.
    func isWithin(_ directory: [UInt8]) -> Bool { self == directory || GoPath.isStrictlyInside(self, base: directory) }
}
