// Finds which manifests of a repository's or a directory's caches are superseded, and which guard a refresh.
package import Digests
package import Images

/// The inventory is the input of pruning. It marks a manifest as obsolete only if no reader needs it under any of its
/// tags.
package struct RemoteCacheInventory: Sendable {
    /// An item is the manifest that one tag names, with the keys of its entries.
    package struct Item: Sendable {
        fileprivate let entry: PrunePlan.Entry
        fileprivate let tag: String
        fileprivate let logTag: LogTag?
        /// In a directory, the tag of the cache that has this item. It tells apart caches whose logs have the same
        /// names.
        fileprivate let root: String
        /// Nil for a damaged segment.
        fileprivate let keys: [KeyIndex.Key]?

        /// The blob that `init` needs beside the manifest.
        static func records(at tag: String) -> Descriptor? {
            LogTag(tag).flatMap { $0.kind != .index && $0.size <= $0.kind.bytesMax ? $0.blob : nil }
        }

        /// Nil for a document that weft did not write. A segment counts without its manifest, which readers do not need.
        init?(at tag: String, _ digest: BlobDigest, _ document: ManifestDocument?, records: [UInt8]?, root: String = "")
        {
            var segment: RemoteCacheSegment?
            let logTag = LogTag(tag)
            let entry = PrunePlan.Entry(digest, document)
            if let logTag {
                segment = records.flatMap { RemoteCacheImage.contents(of: $0, at: logTag) }.flatMap {
                    RemoteCacheSegment(encoded: $0)
                }
            } else {
                guard entry != nil, case .image(let manifest) = document else { return nil }
                segment = Format1.segment(manifest)
            }
            self.entry = entry ?? PrunePlan.Entry(manifest: digest, usedAt: 0, blobs: [])
            self.tag = tag
            self.logTag = logTag
            self.root = root
            keys = segment.map { KeyIndex.keys(of: $0.entries) }
        }

        package init?(
            at tag: String, _ digest: BlobDigest, _ document: ManifestDocument?, in storage: any RemoteCacheStorage
        )
            async throws
        {
            var records: [UInt8]?
            if let blob = Self.records(at: tag) { records = try await storage.document(blob) }
            self.init(at: tag, digest, document, records: records)
        }
    }

    package let guards: RefreshGuards
    /// The tags of each manifest.
    package let tags: [BlobDigest: [String]]
    let entries: [PrunePlan.Entry]

    package init(_ items: [Item]) {
        var guards: [RefreshGuards.Guard] = []
        var needed = Set(items.filter { $0.logTag == nil }.map(\.entry.manifest))
        for cache in Dictionary(grouping: items, by: \.root).values {
            // A tag of format 1 does not show its cache and class, so the refreshes of all logs guard it.
            let format1 = cache.filter { RemoteCacheTag.isFormat1($0.tag) }
            let tagged = cache.compactMap { item in item.logTag.map { (tag: $0, item: item) } }
            for log in Dictionary(grouping: tagged, by: \.tag.log).values {
                let (kept, own) = Self.examine(log, over: format1)
                needed.formUnion(kept)
                guards += own
            }
        }
        let byManifest = Dictionary(grouping: items, by: \.entry.manifest)
        self.guards = RefreshGuards(guards)
        tags = byManifest.mapValues { $0.map(\.tag) }
        entries = byManifest.map { manifest, own in
            var entry = own[0].entry
            entry.isObsolete = !needed.contains(manifest)
            return entry
        }
    }

    package func plan(_ limits: RemoteCacheLimits) -> PrunePlan { PrunePlan(entries, limits, guards: guards) }

    /// The manifests of one log that readers need, and the guards of its refreshes.
    private static func examine(_ log: [(tag: LogTag, item: Item)], over format1: [Item]) -> (
        [BlobDigest], [RefreshGuards.Guard]
    ) {
        let segments = log.filter { $0.tag.kind != .index }
        var index = KeyIndex()
        for (tag, item) in segments {
            if let keys = item.keys { index.add(keys, as: tag.id) } else { index.addDamaged(tag) }
        }
        var guards = guards(of: segments.map(\.item), over: format1)
        if let lost = index.lostRefresh {
            let earlier = segments.filter { $0.tag.id < lost }.map(\.item) + format1
            guards.append(
                RefreshGuards.Guard(
                    latest: Set(segments.filter { $0.tag.id == lost }.map(\.item.entry.manifest)),
                    outdated: Set(earlier.map(\.entry.manifest))))
        }
        let obsolete = Set(index.obsolete(among: log.map(\.tag)).map(\.description))
        return (log.filter { !obsolete.contains($0.tag.description) }.map(\.item.entry.manifest), guards)
    }

    /// Returns a guard for each key of which the segments have a refresh.
    private static func guards(of segments: [Item], over format1: [Item]) -> [RefreshGuards.Guard] {
        var generations: [UInt64: Int64] = [:]
        for key in segments.flatMap({ $0.keys ?? [] }) where key.generation > generations[key.hash, default: 0] {
            generations[key.hash] = key.generation
        }
        guard !generations.isEmpty else { return [] }
        var latest = [UInt64: Set<BlobDigest>]()
        var outdated = [UInt64: Set<BlobDigest>]()
        for item in segments + format1 {
            for key in item.keys ?? [] {
                guard let generation = generations[key.hash] else { continue }
                if key.generation == generation, item.logTag != nil {
                    latest[key.hash, default: []].insert(item.entry.manifest)
                } else if key.generation < generation, !key.isOmitted {
                    outdated[key.hash, default: []].insert(item.entry.manifest)
                }
            }
        }
        return latest.map { RefreshGuards.Guard(latest: $1, outdated: outdated[$0, default: []].subtracting($1)) }
    }
}
