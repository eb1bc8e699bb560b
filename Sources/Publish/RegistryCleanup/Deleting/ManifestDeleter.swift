// How a registry deletes a manifest and its tags.
package import Images
import Publishing
package import Registry

package protocol ManifestDeleter: Sendable {
    /// Called for each repo with deletions before the first deletion in any: throws if it can tell that they would fail.
    func prepare(_ repository: RepositoryName) async throws

    /// Afterwards none of the deletion's tags is left. What is gone already is no error. Called concurrently.
    func delete(_ deletion: Deletion) async throws
}

extension ManifestDeleter {
    package func prepare(_ repository: RepositoryName) async throws {}
}

/// By digest, as the OCI distribution specification has it: a tag that was moved meanwhile stays.
package struct DistributionDeleter: ManifestDeleter {
    private let client: RegistryClient

    package init(_ client: RegistryClient) { self.client = client }

    package func delete(_ deletion: Deletion) async throws {
        do {
            try await client.deleteManifest(deletion.digest, of: deletion.repository)
        } catch let error as RegistryError where error.isNotFound {
            // A proxy that does not pass DELETE on may answer the same.
            guard try await client.digest(at: deletion.tags[0], of: deletion.repository) == deletion.digest else {
                return
            }
            throw CleanupError("\(error) The manifest is still there: check that the registry's proxy allows DELETE.")
        } catch let error as RegistryError where error.status == 405 {
            throw CleanupError(
                "\(error) Enable deletion in the registry; in Docker's, set REGISTRY_STORAGE_DELETE_ENABLED=true.")
        }
    }
}
