// What COPY and ADD ask for, and what came of it.
package import GoCompat
package import Linux
package import SystemPackage

/// Where files come from.
package struct CopySource: Sendable {
    package enum Origin: Sendable {
        /// The build context: files belong to root whoever owns them here, hard links and extended attributes are
        /// chance and become plain files.
        case context
        /// Another stage or image: owners, hard links and extended attributes are kept.
        case image
    }

    package var root: RootDirectory
    package var origin: Origin
    /// Paths below `root`, with or without a leading slash; `*`, `?` and `[]` as in Go's filepath.Match. With
    /// `keepsParents` they are read as `ParentsPattern`.
    package var patterns: [String]
    /// False where the patterns are plain paths, whatever they hold.
    package var hasWildcards = true
    /// The files were written for this copy alone, which may move them. They are on the destination's file system, have one
    /// owner, and no hard links or extended attributes.
    package var isDisposable = false

    package init(root: RootDirectory, origin: Origin, patterns: [String]) {
        self.root = root
        self.origin = origin
        self.patterns = patterns
    }
}

package struct CopyRequest: Sendable {
    /// A here-document.
    package struct InlineFile: Sendable {
        package var name: String
        package var content: [UInt8]

        package init(name: String, content: [UInt8]) {
            self.name = name
            self.content = content
        }

        static let mode: UInt32 = 0o644
    }

    /// Unpacks local archives of ADD.
    package struct Unpacking: Sendable {
        package var isArchive: @Sendable (_ file: FileDescriptor) throws -> Bool
        /// The file, the destination's root, the directory in it (it exists, links are resolved), the owner that
        /// `--chown` gives.
        package var unpack:
            @Sendable (_ archive: FileDescriptor, _ root: FileDescriptor, _ path: [UInt8], _ owner: FileOwner?) throws
                -> Void

        package init(
            isArchive: @escaping @Sendable (FileDescriptor) throws -> Bool,
            unpack: @escaping @Sendable (FileDescriptor, FileDescriptor, [UInt8], FileOwner?) throws -> Void
        ) {
            self.isArchive = isArchive
            self.unpack = unpack
        }
    }

    package var sources: [CopySource]
    package var inlineFiles: [InlineFile] = []
    /// Absolute path in the image. A final `/` means that it is a directory, whatever exists there.
    package var destination: String
    /// `--chown`: `USER[:GROUP]`.
    package var owner: String?
    /// `--chmod`: octal or symbolic.
    package var mode: String?
    /// `--exclude`. Paths are relative to the copied directory; a file that is a source itself, even by a wildcard, is
    /// copied in any case, as BuildKit does.
    package var excludes = IgnorePatterns()
    /// `--parents`.
    package var keepsParents = false
    package var unpacking: Unpacking?
    /// False makes a wildcard that matches nothing an error. BuildKit copies nothing then, silently.
    package var allowsEmptyWildcard = true

    package init(sources: [CopySource], destination: String) {
        self.sources = sources
        self.destination = destination
    }
}

/// How a copy without an overlay ended.
package enum DirectCopy: Sendable, Equatable {
    case done
    /// - Parameter isSourceIntact: false if files of a disposable source are gone.
    case needsOverlay(isSourceIntact: Bool)
}

/// What was copied.
package struct CopySummary: Sendable, Equatable {
    package var files = 0
    package var directories = 0
    /// Of file contents; not of unpacked archives.
    package var bytes: Int64 = 0
}
