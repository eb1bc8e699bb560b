// Finds out which project wrote the tags whose configs an inventory does not need otherwise.
import Digests
import Images
import Registry
import Stages
import Tasks

extension InventoryReader {
    /// Adds the project's label to indexes and service tags. A repo has many `meta-` tags, so they are all read only if
    /// another tag shows that the repos are shared.
    func readOwners(in inventory: inout Inventory, project: String) async throws {
        for repository in repos.all {
            let repo = inventory[repository]
            let owners = Dictionary(repo.tags.values.compactMap(Self.stageOwner)) { first, _ in first }
            for (tag, index) in repo.tags where index.kind == .index {
                let entries = repo.indexes[index.digest, default: []]
                inventory[repository].tags[tag]?.labels[StageLabel.projectName] =
                    entries.compactMap { owners[$0] }.first
            }
        }
        let stages = inventory.primary.tags
        try await readOwners(in: &inventory) { tag, kind in
            switch kind {
            case .managedImage: true
            case .index: stages[tag] == nil
            case .imageMetadata(let record): stages[record.stage] == nil
            default: false
            }
        }
        let isShared = repos.all.contains { repository in
            inventory[repository].tags.values.contains { $0.owner(otherThan: project) != nil }
        }
        guard isShared else { return }
        try await readOwners(in: &inventory) { _, kind in if case .imageMetadata = kind { true } else { false } }
    }

    private static func stageOwner(_ manifest: TaggedManifest) -> (BlobDigest, String)? {
        manifest.kind == .stage ? manifest.labels[StageLabel.projectName].map { (manifest.digest, $0) } : nil
    }

    private func readOwners(in inventory: inout Inventory, where isWanted: (String, TagKind) -> Bool) async throws {
        // Nothing is deleted from a cache repo that is not deleted from the primary one.
        for repository in repos.all where repos.hasServiceTags(repository) || repository == repos.final {
            let repo = inventory[repository]
            let unread = repo.tags.filter { tag, manifest in
                isWanted(tag, manifest.kind) && manifest.labels[StageLabel.projectName] == nil
                    && !repo.dangling.contains(tag)
            }.sorted { $0.key < $1.key }
            // An index has no labels, so its first platform stands for it.
            let digests = unread.map { repo.indexes[$0.value.digest]?.first ?? $0.value.digest }
            let owners = try await mapBounded(digests, atOnce: concurrency) { try await owner(of: $0, in: repository) }
            for (entry, owner) in zip(unread, owners) {
                inventory[repository].tags[entry.key]?.labels[StageLabel.projectName] = owner
            }
        }
    }

    private func owner(of digest: BlobDigest, in repository: RepositoryName) async throws -> String? {
        do {
            guard case .image(let image) = try await client.manifest(.digest(digest), of: repository).decoded() else {
                return nil
            }
            return try ImageConfig(try await client.document(image.config, of: repository)).config.labels[
                StageLabel.projectName]
        } catch  where Self.isUnreadable(error) { return nil }
    }
}
