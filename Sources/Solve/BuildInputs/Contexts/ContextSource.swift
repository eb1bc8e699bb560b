// Opens build contexts, from a commit.
package import FileTrees
package import GoCompat

/// Which files of a project are an image's context.
package struct ContextSpec: Sendable {
    /// From the project's root, cleaned; empty for the root itself.
    let directory: String
    let ignore: IgnorePatterns
    /// Paths in `directory` that are read from the disk, ignored or not.
    let addedPaths: [String]

    package init(directory: String, ignore: IgnorePatterns, addedPaths: [String] = []) {
        self.directory = directory
        self.ignore = ignore
        self.addedPaths = addedPaths
    }
}

package struct ContextSource: Sendable {
    package var tree: ProjectTree
    private let hashes: BlobHashes
    private let hasher: TreeHasher

    package init(_ tree: ProjectTree, hashes: BlobHashes, hasher: TreeHasher) {
        self.tree = tree
        self.hashes = hashes
        self.hasher = hasher
    }

    /// Throws when an added path is missing, whether an instruction takes it or not.
    package func open(_ spec: ContextSpec) throws -> ContextTree {
        let context = ContextTree(spec, in: tree, hashes: hashes, hasher: hasher)
        try context.added?.checkPresence()
        return context
    }
}
