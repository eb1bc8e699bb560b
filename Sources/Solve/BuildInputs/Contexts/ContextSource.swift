// Opens build contexts, from a commit or from a directory.
package import FileTrees
package import GoCompat
package import SystemPackage

/// Which files of a project are an image's context.
package struct ContextSpec: Sendable {
    /// From the project's root, cleaned; empty for the root itself.
    let directory: String
    let ignore: IgnorePatterns
    /// Paths in `directory` that are read from the disk, ignored or not.
    let addedPaths: [String]

    package init(directory: String, ignore: IgnorePatterns, addedPaths: [String] = []) {
        (self.directory, self.ignore, self.addedPaths) = (directory, ignore, addedPaths)
    }
}

package struct ContextSource: Sendable {
    package enum Origin: Sendable {
        case commit(ProjectTree)
        /// The project's root. Git is not asked, even where the directory is in a repository.
        case directory(FilePath)
    }

    package var origin: Origin
    let hashes: BlobHashes
    private let hasher: TreeHasher

    package init(_ origin: Origin, hashes: BlobHashes, hasher: TreeHasher) {
        (self.origin, self.hashes, self.hasher) = (origin, hashes, hasher)
    }

    /// A context of a directory is hashed now. Throws when an added path is missing, whether an instruction takes it or
    /// not.
    package func open(_ spec: ContextSpec) throws -> ContextTree {
        let context: ContextTree
        switch origin {
        case .commit(let tree):
            context = ContextTree(spec, in: tree, hashes: hashes, hasher: hasher)
        case .directory(let root):
            // Each context is a tree of its own: its ignore file decides which directories are entered.
            let tree = try ProjectTree.directory(
                root.appending(spec.directory), matching: IgnoreFile(spec.ignore), hasher: hasher)
            let whole = ContextSpec(directory: "", ignore: spec.ignore, addedPaths: spec.addedPaths)
            context = ContextTree(whole, in: tree, hashes: hashes, hasher: hasher)
        }
        try context.added?.checkPresence()
        return context
    }
}
