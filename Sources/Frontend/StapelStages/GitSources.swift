// What Stapel stages ask of git: the files of a mapping at the current commit, and what changed since an earlier one.
package import Digests
package import Projects
package import Stages

package protocol GitSources: Sendable {
    /// Fetches a remote. Throws when the mapping matches no file.
    func open(_ mapping: GitMapping) async throws -> any MappedFiles
    /// False for a commit that is not here. `question.head` is a commit of a mapping that was opened.
    func isAncestor(_ question: AncestryQuestion) async throws -> Bool
}

/// The files of an earlier commit can't be had, as when a submodule has lost its commit in a force push.
package struct UnreadableCommit: Error, CustomStringConvertible {
    package let description: String

    package init(_ commit: MappingCommit, _ cause: any Error) {
        description = "can't compare the files with those of commit \(commit.id): \(cause)"
    }
}

/// One mapping at the commit that is built. What compares it with an earlier one may throw `UnreadableCommit`.
package protocol MappedFiles: Sendable {
    var commit: MappingCommit { get }
    /// `add` is a file.
    var isFile: Bool { get }
    /// The mapping's JSON object in `WERF_GIT_SOURCES`.
    var sourceJSON: String { get }

    /// Whether git-lfs replaces one of its files.
    func hasLFSFiles() async throws -> Bool
    /// werf 3's checksum of all its files.
    func anchorChecksum() async throws -> String
    func checksum(ofDependencies patterns: [String]) async throws -> DependencyChecksum
    /// The paths, from the repository's root, that these `stageDependencies` match and that differ from `earlier`.
    func changedPaths(matching patterns: [String], since earlier: MappingCommit) async throws -> [String]
    /// The files that these `stageDependencies` match, or all for nil, with bytes that stand for their content and mode.
    func fileIDs(matching patterns: [String]?) async throws -> [(path: [UInt8], id: [UInt8])]
    func tree() async throws -> MappedTree
    func changes(since earlier: MappingCommit) async throws -> [MappedChange]
    /// All its files.
    func archive() async throws -> GitFiles
    /// Nil when no file of the mapping differs from those of `earlier`.
    func patch(since earlier: MappingCommit) async throws -> GitPatch?
    /// Bytes of the patch with whole files as context and with binary data, which decide about `gitCache`.
    func fullPatchSize(since earlier: MappingCommit) async throws -> Int
    /// The patch as werf hashes it for `gitLatestPatch`.
    func patchText(since earlier: MappingCommit) async throws -> [UInt8]
}

/// What the `stageDependencies` of one mapping and one stage match.
package struct DependencyChecksum: Hashable, Sendable {
    /// The mapping's item in werf's digest.
    package let werf: String
    /// Also covers the paths and modes of the files.
    package let exact: BlobDigest
    /// Patterns that match no file.
    package let unmatched: [String]

    package init(werf: String, exact: BlobDigest, unmatched: [String] = []) {
        self.werf = werf
        self.exact = exact
        self.unmatched = unmatched
    }
}

package struct GitPatch: Hashable, Sendable {
    package let files: GitFiles
    /// Covers each changed path with its mode and whole object id, and the filters that a checkout applies to it.
    package let exact: BlobDigest
    /// The changed paths, from the repository's root, in git's order.
    package let paths: [String]

    package init(files: GitFiles, exact: BlobDigest, paths: [String]) {
        self.files = files
        self.exact = exact
        self.paths = paths
    }
}
