// Deletes through the registry's own protocol, the OCI distribution API.
import Images
package import Registry

/// By digest, so that a tag that was moved meanwhile stays. By tag only where the registry requires it.
package struct DistributionDeleter: ManifestDeleter {
    private let client: RegistryClient
    private let vendor: RegistryVendor

    package init(_ client: RegistryClient, vendor: RegistryVendor = .default) {
        self.client = client
        self.vendor = vendor
    }

    package func delete(_ deletion: Deletion) async throws {
        do {
            // Google's registries delete a manifest only when it has no tags.
            if vendor == .gcr { try await untag(deletion) }
            if try await !deleteManifest(deletion) { try await untag(deletion) }
        } catch let error as RegistryError {
            switch DeletionRefusal(error, in: deletion.repository) {
            case .protected, .tagsOnly:
                throw DeletionRejected(description: "cannot delete \(deletion.name): \(error.response)")
            case .disabled:
                throw CleanupError(
                    "\(error) Enable deletion in the registry; in Docker's, set REGISTRY_STORAGE_DELETE_ENABLED=true.")
            case nil: throw error
            }
        }
    }

    /// False when only the tags can be deleted.
    private func deleteManifest(_ deletion: Deletion) async throws -> Bool {
        do {
            try await client.deleteManifest(deletion.digest, of: deletion.repository)
        } catch let error as RegistryError where error.isNotFound {
            // A proxy that does not pass DELETE on may answer the same. So does Quay for a manifest without tags, which
            // its garbage collection removes.
            guard try await client.hasTag(of: deletion) else { return true }
            throw CleanupError("\(error) The manifest is still there: check that the registry's proxy allows DELETE.")
        } catch let error as RegistryError {
            // GitLab's database can fail to delete the subject of a referrer.
            let isSubject = vendor == .gitlab && error.status == 500
            guard isSubject || DeletionRefusal(error, in: deletion.repository) == .tagsOnly else { throw error }
            return false
        }
        return true
    }

    private func untag(_ deletion: Deletion) async throws {
        let digest = deletion.digest
        let repository = deletion.repository
        for tag in deletion.tags {
            do {
                try await client.deleteTag(tag, at: digest, of: repository)
            } catch let error as RegistryError
                where [400, 404, 405].contains(error.status) && DeletionRefusal(error, in: repository) != .protected
            {
                // No request is sent if the tag is gone.
                do {
                    try await client.deleteTag(tag, at: digest, of: repository, route: .olderGitLab)
                } catch let second as RegistryError where second.isNotFound || second.status == 405 {
                    throw DeletionRejected(description: "cannot delete \(repository):\(tag): \(error.response)")
                }
            }
        }
    }
}
