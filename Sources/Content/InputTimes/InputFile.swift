// Describes one entry of a layer or a build context.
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
    /// A `ShortHash`.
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

    package var isDirectory: Bool { kind == .directory || kind == .opaqueDirectory }
}

extension [UInt8] {
    /// True also for the directory itself.
    func isWithin(_ directory: [UInt8]) -> Bool { self == directory || GoPath.isStrictlyInside(self, base: directory) }

    /// The path itself, then each directory above it, ending with the empty path.
    var ancestry: some Sequence<[UInt8]> { sequence(first: self) { $0.isEmpty ? nil : GoPath.parent(of: $0) } }
}
