// The work of a COPY or ADD.
package import Digests

package struct InlineFile: Hashable, Sendable {
    package let name: String
    package let bytes: [UInt8]

    package init(name: String, bytes: [UInt8]) {
        self.name = name
        self.bytes = bytes
    }
}

package struct RemoteFile: Hashable, Sendable {
    package let url: String
    /// What the Dockerfile asks for.
    package let checksum: BlobDigest?
    /// What the address held when its step was named; nil where the name is the address's alone.
    package let content: BlobDigest?

    package init(url: String, checksum: BlobDigest?, content: BlobDigest?) {
        self.url = url
        self.checksum = checksum
        self.content = content
    }
}

package struct CopyWork: Sendable {
    package enum SourceKind: UInt8, Sendable {
        case pattern = 1
        case repository = 2
        case remoteFile = 3
    }

    package let source: ContentSource
    /// Patterns relative to the source's root, in the order they were written.
    package let patterns: [String]
    package let inlineFiles: [InlineFile]
    package let remoteFiles: [RemoteFile]
    /// Git repositories by `RepositorySource.id`.
    package let repositories: [BlobDigest]
    /// Absolute and cleaned.
    package let destination: String
    /// It was written with a slash at its end, or as the directory itself.
    package let destinationIsDirectory: Bool
    package let owner: String?
    package let mode: String?
    package let excludes: [String]
    package let keepsParents: Bool
    /// `--link`: the layer does not depend on what is below it.
    package let isLinked: Bool
    /// ADD unpacks local archives.
    package let unpacksArchives: Bool
    /// Archives from the web are unpacked only on demand.
    package let unpacksRemoteFiles: Bool
    /// weft 0.1.0 could give it other files, so it has another key (Digests.md#revised-instructions).
    package var isRevised = false
    /// The kind of each source as written; empty for `groupedOrder`. Heredocs come after all of them, as in BuildKit.
    package var sourceOrder: [SourceKind] = []

    /// The kind of each source, sorted.
    package var groupedOrder: [SourceKind] {
        let groups: [(SourceKind, Int)] = [
            (.pattern, patterns.count), (.repository, repositories.count), (.remoteFile, remoteFiles.count),
        ]
        return groups.flatMap { repeatElement($0, count: $1) }
    }

    /// A linked copy is made on nothing, unless a name of its owner has to be looked up below.
    package var needsNothingBelow: Bool {
        isLinked
            && (owner ?? "").split(separator: ":").allSatisfy { part in
                part == "root" || part.utf8.allSatisfy { (48...57).contains($0) }
            }
    }

    package init(
        source: ContentSource, patterns: [String], inlineFiles: [InlineFile] = [], remoteFiles: [RemoteFile] = [],
        destination: String, destinationIsDirectory: Bool, owner: String?, mode: String?, excludes: [String],
        keepsParents: Bool, isLinked: Bool, unpacksArchives: Bool, unpacksRemoteFiles: Bool = false,
        repositories: [BlobDigest] = []
    ) {
        self.source = source
        self.patterns = patterns
        self.inlineFiles = inlineFiles
        self.remoteFiles = remoteFiles
        self.repositories = repositories
        self.destination = destination
        self.destinationIsDirectory = destinationIsDirectory
        self.owner = owner
        self.mode = mode
        self.excludes = excludes
        self.keepsParents = keepsParents
        self.isLinked = isLinked
        self.unpacksArchives = unpacksArchives
        self.unpacksRemoteFiles = unpacksRemoteFiles
    }
}
