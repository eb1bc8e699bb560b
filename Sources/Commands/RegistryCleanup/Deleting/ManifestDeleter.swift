// How a registry deletes a manifest and its tags.
package import Images

package protocol ManifestDeleter: Sendable {
    /// Called for each repo with deletions before the first deletion in any: throws if it can tell that they would fail.
    func prepare(_ repository: RepositoryName) async throws

    /// Afterwards none of the deletion's tags is left. What is gone already is no error. Called concurrently.
    ///
    /// A manifest without tags is left to the garbage collection of a registry that deletes only tags. Throws
    /// `DeletionRejected` if the registry protects this manifest.
    func delete(_ deletion: Deletion) async throws
}

extension ManifestDeleter {
    package func prepare(_ repository: RepositoryName) async throws {}
}
