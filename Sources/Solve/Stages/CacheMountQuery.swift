// Defines what a build asks hosts about cache mounts, and what each host answers.
package import Digests

/// A query asks how warm a host's caches are, and which copies have certain writes. It is not read-only: an item can
/// also raise a generation, add an alias or end reservations.
package struct CacheMountQuery: Hashable, Sendable {
    package struct Item: Hashable, Sendable {
        /// `MountedCache.id`.
        package let cache: BlobDigest
        /// The IDs to look for.
        package var writes: [BlobDigest]
        /// The newest that the build knows. The host gives copies of earlier ones to no step from now on.
        package var generation: Int64
        /// Becomes one more write of each copy that has all of `writes`.
        package var alias: BlobDigest?
        /// Whose alias or reservations these are.
        package var job = CacheMountJob.unknown
        /// The job's build has ended.
        package var endsReservations = false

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
        package let copies: [CacheMountCopy]

        package init(cache: BlobDigest, generation: Int64, copies: [CacheMountCopy]) {
            self.cache = cache
            self.generation = generation
            self.copies = copies
        }
    }

    package var warmth: [CacheMountUse: CacheMountWarmth]
    package var items: [Item]

    package init(warmth: [CacheMountUse: CacheMountWarmth] = [:], items: [Item] = []) {
        self.warmth = warmth
        self.items = items
    }
}
