// Tells the store's garbage collection what the tags of local repos and the cached tags of registries need.
package import BlobStore
import Digests
import Images
import Solver

/// A local stage claims its documents and layers. A registry's cached stage claims only its documents, and a rejected
/// stage claims nothing.
package struct TagClaims: StoreClaims {
    private let store: Store

    package init(_ store: Store) { self.store = store }

    package func claims() throws -> [StoreClaim] {
        try store.tags.projects().flatMap { project in
            let tags = try store.tags.list(project)
            let all = Set(tags)
            // A rejected stage is of no use, and the tag that says so needs nothing.
            let usable = tags.filter {
                !$0.hasSuffix(TagListing.rejectedSuffix) && !all.contains($0 + TagListing.rejectedSuffix)
            }
            let present = Set(usable)
            return try usable.compactMap { try claim($0, project, among: present) }
        }
    }

    private func claim(_ tag: String, _ project: String, among usable: Set<String>) throws -> StoreClaim? {
        let seen: (contents: [UInt8], lastUse: Int64)?
        do {
            seen = try store.tags.look(at: tag, of: project)
        } catch StoreError.badName { return nil }
        guard let seen else { return nil }
        if let stages = IndexedStages(stored: seen.contents)?.entries.map(\.stage.description) {
            // An index keeps all of its images, and goes before any of them. One that lacks an image is garbage.
            return StoreClaim(
                project + "/" + tag, stages.allSatisfy(usable.contains) ? .image : .memory,
                lastUse: seen.lastUse, needs: stages.map { ItemName(.image, project + "/" + $0) })
        }
        guard let summary = StageSummary(seen.contents) else { return nil }
        let documents = [summary.manifestDigest, summary.configDigest].map(ItemName.blob)
        // Layers of a registry's stage are the registry's to keep.
        let isMemory = TagFolder.isOfRegistry(project) && summary.boot == nil
        return StoreClaim(
            project + "/" + tag, isMemory ? .memory : .image, lastUse: seen.lastUse,
            needs: isMemory ? documents : documents + summary.diffIDs.map(ItemName.layer))
    }

    package func remove(_ item: ItemName) throws {
        let parts = item.text.split(separator: "/", maxSplits: 1)
        guard parts.count == 2 else { return }
        try store.tags.remove(String(parts[1]), of: String(parts[0]))
    }
}
