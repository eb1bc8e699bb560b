// All manifests of a repository's or a directory's caches: which are superseded, and which guard a refresh.
package import Digests
package import Images

package struct CacheInventory: Sendable {
    /// What one tag names.
    package struct Item: Sendable {
        fileprivate let entry: PrunePlan.Entry
        fileprivate let tag: String
        fileprivate let logTag: LogTag?
        /// Nil for a tag of format 1, which does not show its cache and class, and so counts for all logs.
        fileprivate let log: String?
        /// Nil for a damaged segment.
        fileprivate let keys: [KeyIndex.Key]?

        /// The blob that `init` needs beside the manifest.
        package static func records(at tag: String) -> Descriptor? {
            LogTag(tag).flatMap { $0.kind != .index && $0.size <= $0.kind.bytesMax ? $0.blob : nil }
        }

        /// Nil for a document that weft did not write.
        ///
        /// - Parameter cache: tells apart the caches of one directory, whose logs have the same names.
        package init?(
            at tag: String, _ digest: BlobDigest, _ document: ManifestDocument?, records: [UInt8]?, cache: String = ""
        ) {
            guard let entry = PrunePlan.Entry(digest, document), case .image(let manifest) = document else {
                return nil
            }
            let logTag = LogTag(tag)
            let segment =
                if let logTag {
                    records.flatMap { CacheImage.contents(of: $0, at: logTag) }.flatMap { CacheSegment(encoded: $0) }
                } else { Format1.segment(manifest) }
            self.entry = entry
            self.tag = tag
            self.logTag = logTag
            log = logTag.map { $0.log + cache }
            keys = segment.map { KeyIndex.keys(of: $0.entries) }
        }
    }

    package let guards: RefreshGuards
    /// By manifest.
    package let tags: [BlobDigest: [String]]
    let entries: [PrunePlan.Entry]

    package init(_ items: [Item]) {
        var guards = Self.guardsOfKeys(items)
        var needed = Set(items.filter { $0.logTag == nil }.map(\.entry.manifest))
        let format1 = items.filter { CacheTag.isFormat1($0.tag) }.map(\.entry.manifest)
        for case (.some, let own) in Dictionary(grouping: items, by: \.log) {
            let tagged = own.compactMap { item in item.logTag.map { (tag: $0, item: item) } }
            let segments = tagged.filter { $0.tag.kind != .index }
            var index = KeyIndex()
            for (tag, item) in segments {
                if let keys = item.keys { index.add(keys, as: tag.id) } else { index.addDamaged(tag) }
            }
            let live = index.needed
            let latestIndex = tagged.filter { $0.tag.kind == .index }.max { $0.tag.id < $1.tag.id }
            needed.formUnion(
                (segments.filter { live.contains($0.tag.id) } + [latestIndex].compactMap(\.self)).map(
                    \.item.entry.manifest))
            guard let lost = index.lostRefresh else { continue }
            guards.append(
                RefreshGuards.Guard(
                    latest: Set(segments.filter { $0.tag.id == lost }.map(\.item.entry.manifest)),
                    outdated: Set(segments.filter { $0.tag.id < lost }.map(\.item.entry.manifest) + format1)))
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

    package func plan(_ limits: CacheLimits) -> PrunePlan { PrunePlan(entries, limits, guards: guards) }

    private static func guardsOfKeys(_ items: [Item]) -> [RefreshGuards.Guard] {
        let refreshed = Set(items.flatMap { ($0.keys ?? []).filter { $0.generation > 0 }.map(\.hash) })
        var holders: [UInt64: [(key: KeyIndex.Key, log: String?, manifest: BlobDigest)]] = [:]
        for item in items {
            for key in item.keys ?? [] where refreshed.contains(key.hash) {
                holders[key.hash, default: []].append((key, item.log, item.entry.manifest))
            }
        }
        return holders.values.flatMap { all in
            Set(all.map(\.log)).map { log in
                let own = all.filter { $0.log == log || $0.log == nil }
                let generation = own.map(\.key.generation).max()
                let latest = Set(own.filter { $0.key.generation == generation }.map(\.manifest))
                let outdated = Set(own.filter { !$0.key.isOmitted }.map(\.manifest)).subtracting(latest)
                return RefreshGuards.Guard(latest: latest, outdated: outdated)
            }
        }
    }
}
