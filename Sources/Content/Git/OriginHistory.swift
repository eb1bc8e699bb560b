// The branches and tags of `origin`, with every commit that they reach.

package struct OriginHistory: Sendable {
    package struct Reference: Sendable {
        package let name: String
        package let isTag: Bool
        package let commit: String
        /// Unix seconds: an annotated tag's own, otherwise the committer's.
        package let time: Int64
    }

    /// Without tags of trees and blobs.
    package let references: [Reference]
    /// Each before its parents.
    package let commits: [(id: String, time: Int64, parents: [String])]
}

extension Repository {
    /// Returns nil if the clone is shallow and lacks a part of that history.
    ///
    /// - Parameter fetches: asks `origin` and fetches its objects, without changing a reference of the clone. Otherwise the
    ///   clone's `origin/*` and tags are taken as they are.
    package func originHistory(fetches: Bool, unshallows: Bool) throws -> OriginHistory? {
        try OriginReader(git: git, workTree: workTree, commonDirectory: commonDirectory, objects: objects)
            .history(fetches: fetches, unshallows: unshallows)
    }
}
