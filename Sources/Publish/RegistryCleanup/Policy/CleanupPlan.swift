// What stays and what goes, the latter in an order that can be cut off anywhere (Cleanup.md#order-of-deletion).
package import Digests
package import Images

/// One manifest with all its tags.
package struct Deletion: Hashable, Sendable {
    package struct ID: Hashable, Sendable {
        package let repository: RepositoryName
        package let digest: BlobDigest
    }

    package let id: ID
    /// Custom tags before their stage's.
    package let tags: [String]
    /// These must be gone first.
    var prerequisites: Set<ID> = []

    package var repository: RepositoryName { id.repository }
    package var digest: BlobDigest { id.digest }
}

package struct CleanupPlan: Sendable {
    package let inventory: Inventory
    /// By repository and tag. Every other tag goes.
    package let kept: [RepositoryName: [String: KeepReason]]
    /// One batch after the other; the deletions of a batch in any order.
    package let batches: [[Deletion]]
    /// Those of werf.yaml.
    let imageNames: [String]

    init(_ inventory: Inventory, _ retentions: [RepositoryName: Retention], imageNames: [String]) {
        (self.inventory, self.imageNames, kept) = (inventory, imageNames, retentions.mapValues(\.reasons))
        var deletions: [Deletion.ID: Deletion] = [:]
        for (repository, retention) in retentions {
            for (tag, manifest) in retention.repo.tags where !retention.keeps(tag) {
                let id = Deletion.ID(repository: repository, digest: manifest.digest)
                guard deletions[id] == nil else { continue }
                let tags = retention.tags(of: manifest.digest)
                deletions[id] = Deletion(
                    id: id, tags: tags.filter { !TagKind.isStageOrIndex($0) } + tags.filter(TagKind.isStageOrIndex))
            }
        }
        for (first, then) in Self.constraints(inventory, Array(deletions.values))
        where first != then && deletions[first] != nil {
            deletions[then]?.prerequisites.insert(first)
        }
        batches = Self.batches(deletions)
    }

    /// The stages of the primary repo that go, without indexes.
    package var deletedStages: [StageID] {
        batches.joined().filter { $0.repository == inventory.repos.primary }.flatMap(\.tags).compactMap {
            StageID(tag: $0)
        }
    }

    package func deletes(_ tag: String, _ digest: BlobDigest, of repository: RepositoryName) -> Bool {
        kept[repository]?[tag] == nil && inventory[repository].tags[tag]?.digest == digest
    }

    /// The stages that `later` has a `meta-` or `custom-tag-meta-` tag for that was written after this plan's inventory.
    func stagesRecorded(since later: Inventory) -> [String] {
        later.serviceTags.filter { inventory[$0.repository].tags[$0.tag]?.digest != $0.manifest.digest }.compactMap {
            if case .imageMetadata(let record) = $0.manifest.kind { return record.stage }
            return $0.manifest.kind == .customTagMarker ? $0.manifest.labels[CleanupLabel.stage] : nil
        }.sorted()
    }

    /// What refers to a stage goes before it. A marker goes after what it marks: without it, a custom tag would be foreign
    /// and a rejected stage usable.
    private static func constraints(_ inventory: Inventory, _ deletions: [Deletion]) -> [(
        first: Deletion.ID, then: Deletion.ID
    )] {
        let (repos, links) = (inventory.repos, StageLinks(inventory.primary))
        func ids(_ tag: String?, in repositories: [RepositoryName?]) -> [Deletion.ID] {
            repositories.compactMap { repository in
                guard let tag, let repository, let digest = inventory[repository].tags[tag]?.digest else { return nil }
                return Deletion.ID(repository: repository, digest: digest)
            }
        }
        var pairs: [(first: Deletion.ID, then: Deletion.ID)] = []
        for deletion in deletions {
            let (id, repo) = (deletion.id, inventory[deletion.repository])
            pairs += repo.indexes[id.digest, default: []].map {
                (id, Deletion.ID(repository: id.repository, digest: $0))
            }
            for tag in deletion.tags {
                guard let manifest = repo.tags[tag] else { continue }
                var (before, after): ([String?], [Deletion.ID]) = ([], [])
                switch manifest.kind {
                case .stage, .index:
                    before = id.repository == repos.primary ? links.relatives(of: tag).map(\.tag) : [tag]
                case .imageMetadata(let record): before = [record.stage]
                // Builds take an import's tag for unchanged while its source exists.
                case .importMetadata: after = ids(manifest.labels[CleanupLabel.sourceStage], in: [repos.primary])
                case .rejectedMarker(let stage): after = ids(stage, in: [repos.primary])
                case .customTagMarker:
                    after = ids(manifest.labels[CleanupLabel.customTag], in: [repos.primary, repos.final])
                case .managedImage, .other: break
                }
                pairs += before.flatMap { ids($0, in: [repos.primary]) }.map { (id, $0) } + after.map { ($0, id) }
            }
        }
        return pairs
    }

    /// Labels can form a cycle; what waits on one makes the last batch.
    private static func batches(_ deletions: [Deletion.ID: Deletion]) -> [[Deletion]] {
        var waiting = deletions.mapValues(\.prerequisites.count)
        var dependents: [Deletion.ID: [Deletion.ID]] = [:]
        for (id, deletion) in deletions {
            for first in deletion.prerequisites { dependents[first, default: []].append(id) }
        }
        var batches: [[Deletion.ID]] = []
        var ready = waiting.filter { $0.value == 0 }.map(\.key)
        while !ready.isEmpty {
            batches.append(ready)
            ready = ready.flatMap { dependents[$0] ?? [] }.filter { id in
                waiting[id]? -= 1
                return waiting[id] == 0
            }
        }
        batches.append(waiting.filter { $0.value > 0 }.map(\.key))
        return batches.filter { !$0.isEmpty }.map { $0.compactMap { deletions[$0] }.sorted { $0.tags[0] < $1.tags[0] } }
    }
}
