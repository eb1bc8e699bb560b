// Builds the config of an image that is not published, with a time that follows from its layers.
package import BlobStore
import Digests
import Images
package import Solver
package import Stages

/// The assembler gives the same cache hits the same image on every client. Only the image's time could differ, so it is
/// taken from the steps' records.
package struct ImageAssembler: Sendable {
    /// The local repo in which releases up to 917a0f25 kept these images. It is read for their times, and is cache.
    static let legacyRepo = "docker_build"

    /// Stored as `MILLISECONDS HEX`.
    private struct Stamp {
        let time: Int64
        /// `FinishedImage.key`
        let key: BlobDigest

        var text: String { "\(time) \(key.hex)" }

        static func parse(_ text: String?) -> Stamp? {
            guard let fields = text?.split(separator: " "), fields.count == 2, let time = Int64(fields[0]) else {
                return nil
            }
            return BlobDigest(hex: fields[1]).map { Stamp(time: time, key: $0) }
        }
    }

    private let store: Store
    private let now: @Sendable () -> Int64

    /// - Parameter now: Unix milliseconds.
    package init(store: Store, now: @escaping @Sendable () -> Int64) {
        self.store = store
        self.now = now
    }

    /// - Parameter isDryRun: the store does not remember the image's time.
    package func image(of order: AssemblyRequest, isDryRun: Bool = false) throws -> FinishedImage {
        let root: BaseImage? = if case .base(let image) = order.content.root { image } else { nil }
        var base = order.linked?.config ?? root?.config ?? ImageConfig(platform: order.platform)
        if order.isPlatformExplicit { base.platform = order.platform }
        let stamp = try stamp(of: order, on: base, isDryRun: isDryRun)
        let draft = ImageDraft(order.content, on: base, root: root, created: Timestamp.text(milliseconds: stamp.time))
        var config = draft.config
        // A base that is a stage of a repo has these labels, and they would be wrong here.
        for name in [StageLabel.parentName, InputRecord.label, WrittenCacheMounts.label] {
            config.config.labels[name] = nil
        }
        config.config.labels.merge(order.labels) { $1 }
        return FinishedImage(
            platform: order.platform, config: config, key: stamp.key,
            // A base whose only layer is a placeholder has lost it.
            base: draft.layers.count > order.content.layers.count ? root : nil,
            baseHistoryCount: order.linked?.baseHistoryCount ?? draft.inheritedHistoryCount,
            builtLayers: order.content.layers, holders: order.holders, scan: order.scan, cacheMounts: order.cacheMounts)
    }

    /// The time of the top layer, or of a newer base. The records of 0.3.0 have none, so the store remembers the time that it
    /// first gave an image with such a layer, and times that it has from earlier releases still count.
    private func stamp(of order: AssemblyRequest, on base: ImageConfig, isDryRun: Bool) throws -> Stamp {
        let layers = order.content.layers.map(\.diffID)
        let key = BlobDigest(of: Array(([order.digest.hex] + layers.map(\.hex)).joined(separator: " ").utf8))
        if let known = Stamp.parse(store.imageTimes.text(for: key)) { return known }
        let legacy = try legacyStamp(of: order)
        let newest = order.layerTimes.compactMap(\.self).max() ?? (order.layerTimes.isEmpty ? 0 : now())
        let time = max(newest, (Timestamp.nanoseconds(base.created) ?? 0) / 1_000_000)
        let first = legacy ?? Stamp(time: time, key: key)
        if isDryRun || legacy == nil && !order.layerTimes.contains(nil) { return first }
        return Stamp.parse(try store.imageTimes.update(key) { (Stamp.parse($0) ?? first).text }) ?? first
    }

    /// Its key is the old manifest's digest, so an image that is linked to this one finds its old time, too.
    private func legacyStamp(of order: AssemblyRequest) throws -> Stamp? {
        let root: [BlobDigest] = if case .base(let image) = order.content.root { image.config.diffIDs } else { [] }
        let built = order.content.layers.map(\.diffID)
        let listing = TagListing(try store.tags.list(Self.legacyRepo, startingWith: order.digest.hex), now: now())
        for id in listing.candidates(of: order.digest).sorted() {
            guard let summary = try store.tags.read(id.description, of: Self.legacyRepo).flatMap(StageSummary.init),
                [root + built, built].contains(summary.diffIDs)
            else { continue }
            return Stamp(time: id.timestamp, key: summary.manifestDigest)
        }
        return nil
    }
}
