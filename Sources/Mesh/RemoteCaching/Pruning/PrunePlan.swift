// Decides which manifests of a remote cache are deleted.
package import Digests
import Images

/// The limits say how old and how large a cache may be after pruning.
package struct RemoteCacheLimits: Sendable {
    /// Unix seconds.
    let usedSince: Int64
    let now: Int64
    let bytes: Int64

    package init(usedSince: Int64?, bytes: Int64?, now: Int64) {
        self.usedSince = usedSince ?? .min
        self.bytes = bytes ?? .max
        self.now = now
    }
}

/// The plan keeps the most recently used manifests that fit the limits. It never keeps an outdated result while
/// deleting the refresh that outdates it.
package struct PrunePlan: Sendable {
    struct Entry: Sendable {
        let manifest: BlobDigest
        let usedAt: Int64
        let blobs: [Descriptor]
        /// No reader needs it, so it is deleted whatever the limits say.
        var isObsolete = false
    }

    /// Seconds by which a writer's clock may be ahead. An entry with a later time of use would never be pruned.
    private static let clockSkewMax: Int64 = 86_400

    /// Digests of manifests.
    package private(set) var kept: [BlobDigest] = []
    package private(set) var deleted: [BlobDigest] = []
    /// A blob that several entries share counts once, and counts as kept if one of them is kept.
    package private(set) var keptBytes: Int64 = 0
    package private(set) var deletedBytes: Int64 = 0

    /// Why the registry refused to delete some of the entries, which count as kept.
    package var refusals: [String] = []

    private let newestFirst: [Entry]

    init(_ entries: [Entry], _ limits: RemoteCacheLimits, guards: RefreshGuards = RefreshGuards()) {
        let newestFirst = entries.sorted {
            ($1.usedAt, $0.blobs.count, $0.manifest) < ($0.usedAt, $1.blobs.count, $1.manifest)
        }
        var wanted = Set<BlobDigest>()
        var usage = Usage()
        // An entry that does not fit leaves the rest of the budget to older ones.
        for entry in newestFirst where !entry.isObsolete {
            guard entry.usedAt >= limits.usedSince, entry.usedAt < limits.now + Self.clockSkewMax,
                usage.newBytes(of: entry) <= limits.bytes - usage.bytes
            else { continue }
            wanted.insert(entry.manifest)
            usage.add(entry)
        }
        self.init(newestFirst, keeping: guards.safeToKeep(wanted))
    }

    /// The outcome if these manifests were not deleted after all.
    package func keeping(_ more: some Sequence<BlobDigest>) -> PrunePlan {
        PrunePlan(newestFirst, keeping: Set(kept).union(more))
    }

    private init(_ newestFirst: [Entry], keeping wanted: Set<BlobDigest>) {
        self.newestFirst = newestFirst
        var usage = Usage()
        for entry in newestFirst where wanted.contains(entry.manifest) {
            kept.append(entry.manifest)
            usage.add(entry)
        }
        keptBytes = usage.bytes
        for entry in newestFirst where !wanted.contains(entry.manifest) {
            deleted.append(entry.manifest)
            usage.add(entry)
        }
        deletedBytes = usage.bytes - keptBytes
    }

    /// This sums the sizes of entries, counting each blob once.
    private struct Usage {
        private(set) var bytes: Int64 = 0
        private var counted: Set<BlobDigest> = []

        func newBytes(of entry: Entry) -> Int64 {
            entry.blobs.filter { !counted.contains($0.digest) }.reduce(0) { $0 + $1.size }
        }

        mutating func add(_ entry: Entry) {
            bytes += min(newBytes(of: entry), .max - bytes)
            counted.formUnion(entry.blobs.map(\.digest))
        }
    }
}

extension PrunePlan.Entry {
    /// Nil for a document that weft did not write. A damaged entry, or one of a later format, is pruned like any other.
    init?(_ digest: BlobDigest, _ document: ManifestDocument?) {
        guard case .image(let image) = document,
            [Format1.textKey, RemoteCacheImage.usedKey].contains(where: image.annotations.keys.contains)
        else { return nil }
        self.init(manifest: digest, usedAt: RemoteCacheImage.usedAt(image), blobs: [image.config] + image.layers)
    }
}
