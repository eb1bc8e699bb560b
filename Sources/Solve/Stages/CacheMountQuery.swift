// Defines what a build asks hosts about cache mounts, and what each host answers.
package import Digests

/// A query asks how warm a host's caches are, and which snapshots have certain writes. It is not read-only: an item can
/// also raise a generation or add an alias.
package struct CacheMountQuery: Hashable, Sendable {
    package struct Item: Hashable, Sendable {
        /// `MountedCache.id`.
        package let cache: BlobDigest
        /// The IDs to look for.
        package var writes: [BlobDigest]
        /// The newest that the build knows. The host gives snapshots of earlier ones to no step from now on.
        package var generation: Int64
        /// Becomes one more name for all of `writes` together.
        package var alias: BlobDigest?

        package init(cache: BlobDigest, writes: [BlobDigest], generation: Int64 = 0, alias: BlobDigest? = nil) {
            self.cache = cache
            self.writes = writes
            self.generation = generation
            self.alias = alias
        }
    }

    package var uses: [CacheMountUse]
    package var items: [Item]

    package init(uses: [CacheMountUse] = [], items: [Item] = []) {
        self.uses = uses
        self.items = items
    }
}

/// A report is one host's answer to a `CacheMountQuery`. It lists only the writes that were asked for.
package struct CacheMountReport: Hashable, Sendable {
    package struct Item: Hashable, Sendable {
        package let cache: BlobDigest
        package let generation: Int64
        /// With only the writes that were asked for.
        package let snapshots: [SnapshotSummary]

        package init(cache: BlobDigest, generation: Int64, snapshots: [SnapshotSummary]) {
            self.cache = cache
            self.generation = generation
            self.snapshots = snapshots
        }
    }

    package var warmth: [CacheMountUse: CacheMountWarmth]
    package var items: [Item]

    package init(warmth: [CacheMountUse: CacheMountWarmth] = [:], items: [Item] = []) {
        self.warmth = warmth
        self.items = items
    }

    /// Adds the same host's answer for another partition. The warmth that the report already has stays.
    package mutating func add(_ other: CacheMountReport) {
        warmth.merge(other.warmth) { own, _ in own }
        for item in other.items {
            let own = items.firstIndex { $0.cache == item.cache }.map { items.remove(at: $0) }
            items.append(
                Item(
                    cache: item.cache, generation: max(own?.generation ?? 0, item.generation),
                    snapshots: (own?.snapshots ?? []) + item.snapshots))
        }
    }
}
